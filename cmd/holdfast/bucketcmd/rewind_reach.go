package bucketcmd

import (
	"fmt"
	"slices"

	"holdfast/app/messages"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
)

// leftWork is what a rewind with --key leaves of all that the holder of that key could have done.
type leftWork struct {
	warnings []string
	keys     []string // further values of --key that take it
	buckets  []string // with changes that the rewind does not look at
}

func (r rewind) leftWork(p bucketpast.Plan) (w leftWork) {
	if len(r.keys) == 0 {
		return w
	}
	left := p.Reach.Left(*r.Undo, r.Undo.Present)
	for _, d := range left.Derived {
		w.keys = append(w.keys, d.Parent+".*")
		if d.Changes > 0 {
			w.warnings = append(w.warnings, fmt.Sprintf("this leaves %s by keys that were derived from %s%s; add: --key %s",
				prose.Plural(int(d.Changes), "change"), d.Parent, prose.Mark(d.Unsure, ", which may have had that name"), shell.Quote(d.Parent+".*")))
		}
	}
	if n := p.Reach.Expired; n > 0 {
		w.keys = append(w.keys, table.ByLifecycle)
		w.warnings = append(w.warnings, fmt.Sprintf("this leaves %s by lifecycle rules, after that key changed rules or tags; add: --key %s",
			prose.Plural(int(n), "change"), table.ByLifecycle))
	}
	w.buckets = left.Buckets
	return w
}

// presentKeys returns none if the file cannot be read. The warnings are then less sure.
func presentKeys(a *cli.App) (all []table.Author) {
	c, err := gateways.Config(a)
	if err != nil {
		return nil
	}
	set, err := accesskeys.Load(c.Home.AccessKeyFile(c.Name))
	if err != nil {
		return nil
	}
	for _, k := range set.All() {
		all = append(all, table.Author{ID: k.ID, Name: k.Name})
	}
	return all
}

// warnOfReach says where a choice of changes takes less than may have been meant.
func (r rewind) warnOfReach(a *cli.App, p bucketpast.Plan, w leftWork) {
	for _, key := range p.Reach.Idle {
		a.WarnAs(messages.WarnRewindLimited, "--key %s matches no change of %s in that span", shell.Quote(key), r.target())
	}
	if p.Blank && len(p.Reach.Idle) == 0 {
		a.WarnAs(messages.WarnRewindLimited, "the choice matches no change of %s", r.target())
	}
	for _, text := range w.warnings {
		a.WarnAs(messages.WarnRewindLimited, "%s", text)
	}
	wider := changes.Choice{Since: r.Undo.Since, Until: r.Undo.Until, Keys: slices.Concat(r.keys, w.keys)}
	for _, name := range w.buckets {
		where := prose.Mark(name == r.name, "other parts of ") + "bucket " + name
		a.WarnAs(messages.WarnRewindLimited, "this leaves changes by that key in %s; to see them: %v",
			where, remedy.Command{"bucket", "rewind", name}.With(spanFlags(wider)...).With("--dry-run"))
	}
	rulesLinger := p.Caveats.RulesUndone && p.Reach.Expired == 0 && !slices.Contains(r.keys, table.ByLifecycle)
	if len(r.keys) > 0 && (rulesLinger || p.Reach.ExpiredLater > 0) {
		a.WarnAs(messages.WarnRewindLimited, "that key has set lifecycle rules or tags; to bring back what the rules have deleted: %v",
			r.command("--since", flagTime(r.Undo.Since), "--key", table.ByLifecycle))
	}
	if len(w.warnings) > 0 {
		r.Undo = &wider
		a.Annotatef("to add those changes: %v\n", r.again())
	}
}
