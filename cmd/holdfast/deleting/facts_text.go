package deleting

import (
	"cmp"
	"fmt"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

// mostSources is how many sources of a machine get a line although they keep a backup.
const mostSources = 8

// sheet writes the facts of a request as indented lines.
type sheet struct {
	a      *cli.App
	indent string
	done   bool // the request was carried out
}

func (s sheet) line(format string, args ...any) {
	s.a.PrintFolded(s.indent+"  ", s.indent+s.a.Sprintf(format, args...))
}

func (s sheet) remain() string {
	if s.done {
		return "remain"
	}
	return "would remain"
}

// PrintFacts says what a request means. The reason is left to the caller.
func PrintFacts(a *cli.App, indent string, k requests.Case, ch ledger.Charter, f visit.Facts) {
	s, wants := sheet{a, indent, k.State == ledger.StateCertified}, "asked"
	if k.State.Open() {
		wants = "wants"
	}
	who := newstext.Asker(k, ch)
	who = strings.ToUpper(who[:1]) + who[1:]
	if k.Request.Kind == ledger.RequestCharter {
		s.line("%s %s to change the vault's rules.", who, wants)
		s.changes(k, f.Changes)
		return
	}
	s.line("%s %s to delete %s.", who, wants, deleted(f))
	if !k.State.Open() && !s.done {
		return
	}
	s.outcome(f)
	for _, m := range f.Machines {
		if m.NewestCommit {
			s.line("THIS TAKES THE NEWEST COMMIT OF THE BUCKETS of machine %s. Unless another gateway has taken over, the buckets are unusable without it.", machineName(m, f))
		}
	}
	going, staying := "To be deleted", "What would stay"
	if s.done {
		going, staying = "Deleted", "What stays"
	}
	s.list(going, "snapshot", f.Going, f)
	if f.Unseen > 0 {
		s.line("  No operator has shown %d of them; they may be any machine's newest.", f.Unseen)
	}
	s.list(going, "bucket commit", f.Buckets.Going, f)
	if f.Buckets.Going.Count > 0 {
		s.line("  The buckets then cannot be rewound to those times.")
	}
	s.list(staying, "snapshot", f.Remaining, f)
	s.doubts(f)
	if f.Buckets.Going.Count > 0 {
		s.list(staying, "bucket commit", f.Buckets.Remaining, f)
	}
	for _, m := range f.Machines {
		s.machine(m, f)
	}
}

// deleted counts what goes of each kind.
func deleted(f visit.Facts) string {
	part := func(g visit.Group, noun string) string {
		return fmt.Sprintf("%d of %s%s", g.Going.Count, prose.Plural(g.Total, noun), span(g.Going))
	}
	var parts []string
	if !f.OnlyBuckets() {
		parts = append(parts, part(f.Group, "snapshot"))
	}
	if f.Buckets.Going.Count > 0 {
		parts = append(parts, part(f.Buckets, "bucket commit"))
	}
	if f.TagsGoing > 0 {
		parts = append(parts, prose.Plural(f.TagsGoing, "record")+" of tags")
	}
	return strings.Join(parts, ", and ")
}

func sourceName(i int, source visit.Source) string {
	if source.IsBuckets() {
		return "the buckets"
	}
	return fmt.Sprint("source ", i+1)
}

// outcome says in strong words what would be lost entirely.
func (s sheet) outcome(f visit.Facts) {
	switch f.Outcome {
	case visit.NoneRemain:
		s.line("NONE %s: the vault is left without a complete backup.", strings.ToUpper(s.remain()))
		return
	case visit.NoneKnown:
		s.line("POSSIBLY NONE %s: no complete backup is known to stay.", strings.ToUpper(s.remain()))
		return
	}
	for _, m := range f.Machines {
		if m.Going.Count > 0 && m.Outcome != visit.SomeRemain {
			s.line("%s of machine %s.", s.none(m.Outcome), machineName(m, f))
			continue
		}
		for i, source := range m.Sources {
			if source.Going.Count > 0 && source.Outcome != visit.SomeRemain {
				s.line("%s of %s of machine %s.", s.none(source.Outcome), sourceName(i, source), machineName(m, f))
			}
		}
	}
}

func (s sheet) none(o visit.Outcome) string {
	return prose.Mark(o == visit.NoneKnown, "POSSIBLY ") + "NONE " + strings.ToUpper(s.remain())
}

func (s sheet) list(title, noun string, t visit.Tally, f visit.Facts) {
	if len(t.Newest) == 0 {
		return
	}
	s.line("%s: %s%s", title, prose.Plural(t.Count, noun), prose.Mark(t.Added != visit.Unknown, ", which added "+prose.FormatSize(max(t.Added, 0))+" to the vault"))
	for _, one := range t.Newest {
		name := one.Machine.Short()
		for _, m := range f.Machines {
			if m.Key == one.Machine {
				name = machineName(m, f)
			}
		}
		s.line("  %.8s  %s  %s  %s", one.ID.Hex(), dateText(one.Date), sizeText(one), name)
	}
	if more := t.Count - len(t.Newest); more > 0 {
		s.line("  and %d more, back to %s", more, dateText(t.First))
	}
}

// doubts says what the numbers do not prove.
func (s sheet) doubts(f visit.Facts) {
	if f.Remaining.Count > 0 {
		s.line("  Their content is unknown: junk can pose as a backup.")
	}
	if f.Unverified > 0 {
		s.line("  It is unknown whether %d of them are complete.%s", f.Unverified,
			prose.Mark(f.Unverified == f.Remaining.Count, " Operators tell that only to a guardian's key, and only if they run a current holdfast."))
	}
	if f.Partial > 0 {
		s.line("Not counted: %s that may be incomplete (checkpoints, or replacements from rewrite or compact).", prose.Plural(f.Partial, "snapshot"))
	}
	if f.Requested > 0 {
		s.line("Not counted: %s that other open requests would delete.", prose.Plural(f.Requested, "snapshot"))
	}
	if f.Doubt != nil {
		s.line("Other deletions may be hidden: %v.", f.Doubt)
	}
}

// machine gives the counts of a machine and its sources, unless they are the vault's.
func (s sheet) machine(m visit.Machine, f visit.Facts) {
	if len(f.Machines) == 1 && len(m.Sources) == 1 {
		return
	}
	if m.Total == 0 {
		s.line("Machine %s, bucket commits: %s", machineName(m, f), s.counts(m.All))
		return
	}
	s.line("Machine %s: %s", machineName(m, f), s.counts(m.Group))
	shown := 0
	for i, source := range m.Sources {
		if len(m.Sources) > 1 && source.Going.Count > 0 && (shown < mostSources || source.Outcome != visit.SomeRemain) {
			shown++
			s.line("  %s: %s", sourceName(i, source), s.counts(source.Group))
		}
	}
}

func (s sheet) counts(g visit.Group) string {
	text := fmt.Sprintf("%d of %d go, %d %s", g.Going.Count, g.Total, g.Remaining.Count, s.remain())
	if g.Remaining.Count > 0 {
		text += ", the newest from " + dateText(g.Remaining.Last)
	}
	return text
}

// machineName adds the key where the name is unknown, or another machine's too.
func machineName(m visit.Machine, f visit.Facts) string {
	name := cmp.Or(prose.Mark(m.Name != "", visible.Name(m.Name)), prose.Short(m.Key.String()))
	for _, other := range f.Machines {
		if other.Key != m.Key && other.Name == m.Name && m.Name != "" {
			name += " (" + prose.Short(m.Key.String()) + ")"
			break
		}
	}
	return name + prose.Mark(m.Revoked, " (revoked)")
}

func span(t visit.Tally) string {
	switch {
	case len(t.Newest) == 0:
		return ""
	case dateText(t.First) == dateText(t.Last):
		return ", from " + dateText(t.Last)
	}
	return ", from " + dateText(t.First) + " to " + dateText(t.Last)
}

func dateText(d visit.Date) string {
	return typed.FormatTime(d.Time) + prose.Mark(d.Claimed, " (as the machine claims)")
}

func sizeText(s visit.Snapshot) string {
	switch {
	case s.Size != visit.Unknown:
		return prose.FormatSize(s.Size)
	case s.Added != visit.Unknown:
		return "at least " + prose.FormatSize(s.Added)
	}
	return "size unknown"
}

func (s sheet) changes(k requests.Case, all []visit.Change) {
	if n := len(k.Request.Losses); n > 0 {
		s.line("  The vault continues without the votes that %s report as lost.", prose.Plural(n, "member"))
	}
	for _, c := range all {
		switch name := ruleName(c.Rule); c.Unit {
		case visit.Replaced:
			s.line("  %s: replaced", name)
		case visit.Parties:
			s.line("  %s before: %s", name, partiesText(c.Before.List, c.After.List))
			s.line("  %s after:  %s", name, partiesText(c.After.List, c.Before.List))
		default:
			s.line("  %s: before %s, after %s", name, valueText(c, c.Before), valueText(c, c.After))
		}
	}
	if len(k.Unapproved) > 0 {
		s.line("  Approval also accepts these earlier changes: %s", strings.Join(k.Unapproved, ", "))
	}
}

func ruleName(r visit.Rule) string {
	return cmp.Or(map[visit.Rule]string{
		visit.RuleCooling: "cooling-off", visit.RuleTrash: "time in the trash", visit.RuleExpiryAfter: "automatic expiry",
		visit.RuleExpiryNewer: "newer snapshots that expiry needs", visit.RuleStrictHolds: "longest strict hold",
		visit.RuleThreshold: "guardians who must approve", visit.RuleOperators: "operators that may hold data",
		visit.RuleCodeK: "shards that a restore needs", visit.RuleCodeN: "shards stored", visit.RuleVersion: "version of the rules",
		visit.RuleGuarded: "guarded membership", visit.RuleRecovery: "recovery by guardians", visit.RuleHolders: "other operators",
		visit.RuleShares: "guardians' shares", visit.RuleEncryption: "key for new data",
		visit.RuleKeepMonthly: "months for which a monthly snapshot is held", visit.RuleKeepYearly: "years for which a yearly snapshot is held",
		visit.RuleDeclined: "declined operators", visit.RuleAbsentAfter: "operators admit others, and replace one that is absent for",
	}[r], string(r))
}

func valueText(c visit.Change, v visit.Value) string {
	switch {
	case c.IsOff(v):
		return "off"
	case c.Unit == visit.Switch:
		return "on"
	case c.Unit == visit.Seconds:
		return prose.SpanOfSeconds(v.Number)
	}
	return fmt.Sprint(v.Number)
}

// partiesText names a list. Those that the other list lacks, or has in another form, come with their details.
func partiesText(list, other []visit.Party) string {
	same := map[visit.Party]bool{}
	for _, p := range other {
		same[p] = true
	}
	var all []string
	for _, p := range list {
		invited := prose.Mark(p.InvitedBy != "", ", invited by "+visible.Text(p.InvitedBy))
		switch name := visible.Name(p.Name); {
		case p.Name == "":
			all = append(all, p.Key.Short())
		case same[p]:
			all = append(all, name)
		case p.Node.IsZero():
			all = append(all, fmt.Sprintf("%s (key %s%s)", name, p.Key, invited))
		default:
			all = append(all, fmt.Sprintf("%s (operator %s, node %s, zone %q%s)", name, p.Key.Short(), p.Node.Short(), p.Zone, invited))
		}
	}
	return cmp.Or(strings.Join(all, ", "), "none")
}

// printClaim shows the reason as what it is.
func printClaim(a *cli.App, indent string, k requests.Case) {
	if k.Request.Reason != "" {
		a.Printf(indent+"The requester claims, unverified: %q\n", k.Request.Reason)
	}
}

// PrintNext says what happens next, and when.
func PrintNext(a *cli.App, indent string, k requests.Case, ch ledger.Charter, f visit.Facts) {
	s := sheet{a: a, indent: indent}
	switch n := k.Next(ch); {
	case n.Step == requests.StepEnded:
		s.line("Next: nothing. The request has ended, and %s.", map[bool]string{true: "changes nothing", false: "deletes nothing"}[k.Request.Kind == ledger.RequestCharter])
	case n.Step == requests.StepTrash && f.UndoUntil.IsZero():
		s.line("Next: the data is erased. Too few operators say that this can still be undone.")
	case n.Step == requests.StepTrash:
		s.line("Next: the data is erased, unless the deletion is undone before %s.", typed.FormatTime(f.UndoUntil))
	case n.Trash > 0:
		s.line("Next: %s. Once carried out, it can be undone for %s.", newstext.WaitsFor(k, ch), prose.FormatSpan(n.Trash))
	default:
		s.line("Next: %s. Once carried out, only another change can reverse it.", newstext.WaitsFor(k, ch))
	}
}
