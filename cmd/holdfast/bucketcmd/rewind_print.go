package bucketcmd

import (
	"fmt"
	"time"

	"holdfast/app/messages"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

// undoTo is the last second before a rewind: --to means the end of its second, and the changes begin with Began.
func undoTo(p bucketpast.Plan) time.Time { return p.Began.Add(-time.Second) }

// ownChanges chooses what a rewind that keeps later work has done.
func ownChanges(p bucketpast.Plan) changes.Choice {
	return changes.Choice{Since: p.Began, Until: p.Ended, Keys: []string{table.ByRewind}}
}

func (r rewind) message(p bucketpast.Plan, dry bool) messages.Rewind {
	second := func(t time.Time) *cli.Time { return cli.TimeIfSet(t.Truncate(time.Second)) }
	m := messages.Rewind{
		Bucket: r.name, Prefix: r.prefix, Prefixes: len(r.Prefixes), To: cli.Time(r.To.Truncate(time.Second)),
		Existed: p.Existed, Remade: p.Remade, Back: messages.Count(p.Back), Changed: messages.Count(p.Changed), Gone: messages.Count(p.Gone),
		Others: p.Others, Conflicts: p.Conflicts, Locked: p.Locked, Access: p.Access, Complete: p.Complete, DryRun: dry,
	}
	m.Closed = r.closedAccess(p, dry)
	m.Exposed = p.Exposed
	for _, s := range p.Held {
		m.HeldStates = append(m.HeldStates, messages.RewindHold{ID: s.ID, Time: cli.Time(s.Date), Until: cli.Time(s.Until)})
	}
	if r.Undo != nil {
		m.Since, m.Until = second(r.Undo.Since), second(r.Undo.Until)
	}
	switch {
	case dry || p.Empty():
	case r.keepsLaterWork():
		m.UndoSince, m.UndoUntil = second(p.Began), second(p.Ended)
	default:
		m.Undo = second(undoTo(p))
	}
	return m
}

func (r rewind) print(a *cli.App, p bucketpast.Plan, dry bool) {
	left := r.leftWork(p)
	a.ReportFunc(func() cli.Message {
		m := r.message(p, dry)
		m.IdleKeys, m.FurtherKeys, m.FurtherBuckets = p.Reach.Idle, left.keys, left.buckets
		return m
	}, func() {
		if r.keepsLaterWork() {
			r.printSelected(a, p, dry)
		} else {
			r.printWhole(a, p, dry)
		}
	})
	r.printClosed(a, p, dry)
	for _, s := range p.Held {
		forget := remedy.Command{"bucket", "forget", "--state", s.ID[:8], "--apply"}
		a.WarnAs(messages.WarnHeldJunk, "the state of all buckets of %s is held until %s, and has objects that the rewind removes; if they are junk, give it up%s: %v",
			typed.FormatTime(s.Date), s.Until.Format(time.DateOnly), prose.Mark(dry, " afterwards"), forget)
	}
	if !p.Complete {
		a.WarnAs(messages.WarnRewindLimited, "writes from shortly before that time may be missing, since not all nodes have sent theirs%s", prose.Mark(dry && !r.Incomplete, "; the rewind needs --allow-incomplete"))
	}
	if r.Undo != nil && !r.Reopen {
		r.warnOfReach(a, p, left)
	}
	if text := p.Closed.RulesText(r.name); text != "" {
		a.WarnAs(messages.WarnRewindLimited, "%s", text)
	}
	if p.Caveats.LaterRules != "" && !p.Empty() {
		a.WarnAs(messages.WarnRewindLimited, "these lifecycle rules were set after that time and stay in force, so they may delete the objects again: %s", p.Caveats.LaterRules)
	} else if p.Caveats.MayExpire {
		a.WarnAs(messages.WarnRewindLimited, "the bucket's lifecycle rules count from the old dates, so they may delete the objects again")
	}
	if p.Unnamed > 0 {
		a.WarnAs(messages.WarnRewindLimited, "--key passes over %s for which no access key is recorded", prose.Plural(int(p.Unnamed), "change"))
	}
	switch locked := prose.Plural(int(p.Locked), "locked version"); {
	case p.Locked > 0 && dry && !r.DropLocked:
		a.WarnAs(messages.WarnRewindLimited, "it would remove or unlock %s, so the rewind needs --drop-locked", locked)
	case p.Locked > 0 && !dry:
		a.Annotatef("holds keep %s; to list them: %v\n", locked, remedy.Command{"bucket", "locked", r.name})
	}
}

// target names what is rewound, as a singular.
func (r rewind) target() string {
	if len(r.Prefixes) > 0 {
		return fmt.Sprintf("each listed prefix (%d)", len(r.Prefixes))
	}
	return r.noun() + " " + r.Bucket
}

func (r rewind) printWhole(a *cli.App, p bucketpast.Plan, dry bool) {
	switch when := typed.FormatTime(r.To); {
	case p.Blank:
		a.Printf("%s has no objects, and had none at %s\n", r.target(), when)
		a.Printf("to list the prefixes: %v\n", remedy.Command{"bucket", "du", r.name})
	case p.Empty():
		a.Printf("%s is already as it was at %s\n", r.target(), when)
		a.Printf("if all is back and an alarm remains, accept that loss; see: %v\n", remedy.Command{"loss", "list"})
	case dry:
		a.Printf("rewinding %s to %s would change:\n", r.target(), when)
		r.printChanges(a, p)
	default:
		a.Printf("%s is as it was at %s:\n", r.target(), when)
		r.printChanges(a, p)
		a.Printf("to undo this: %v\n", r.command("--to", flagTime(undoTo(p))))
	}
}

func (r rewind) printSelected(a *cli.App, p bucketpast.Plan, dry bool) {
	idle := p.Empty() && p.Conflicts == 0
	switch {
	case p.Blank:
		a.Printf("nothing to undo: %s has no change%s in that span\n", r.target(), prose.Mark(len(r.keys) > 0, " by that key"))
		a.Printf("to see its changes: %v\n", remedy.Command{"history", "--bucket", r.Bucket, "--by", "key"})
	case idle && r.Reopen:
		a.Printf("nothing is left to reopen in %s\n", r.target())
	case idle && r.Undo == nil:
		a.Printf("%s lacks no object that it had at %s\n", r.target(), typed.FormatTime(r.To))
	case idle:
		a.Printf("nothing is left to undo in %s\n", r.target())
	default:
		if dry {
			a.Printf("in %s, the rewind would change:\n", r.target())
		} else {
			a.Printf("in %s, the rewind has changed:\n", r.target())
		}
		r.printChanges(a, p)
	}
	if p.Conflicts > 0 && len(r.keys) > 0 {
		a.Printf("if a conflict names another stolen key, give both keys in one rewind\n")
	}
	if !dry && !p.Empty() {
		a.Printf("to undo this: %v\n", r.command(spanFlags(ownChanges(p))...))
	}
}

func (r rewind) printChanges(a *cli.App, p bucketpast.Plan) {
	for _, row := range []struct {
		what string
		bucketpast.Count
	}{{"brought back", p.Back}, {"set back", p.Changed}, {"removed", p.Gone}} {
		a.Printf("  %-12s  %s, %s\n", row.what, prose.Plural(int(row.Objects), "object"), prose.FormatSize(row.Bytes))
	}
	others, absent := "old versions, uploads and settings", "it is removed"
	if r.prefix != "" || len(r.Prefixes) > 0 {
		others, absent = "old versions and uploads", "the prefix is emptied"
	}
	if p.Others > 0 {
		a.Printf("  %-12s  %d among %s\n", "others", p.Others, others)
	}
	if p.Conflicts > 0 {
		a.Printf("  %-12s  %d, listed above\n", "conflicts", p.Conflicts)
	}
	if p.Access {
		a.Printf("  the bucket's policy, ACL or public access block changes%s\n", prose.Mark(r.Reopen, ", which can make objects public"))
	}
	if p.Remade {
		a.Printf("  the bucket was deleted and made again since; its present owner and policy apply to the objects\n")
	}
	if !p.Existed {
		a.Printf("  the bucket did not exist then, so %s\n", absent)
	} else if !p.Exists && !p.Empty() {
		a.Printf("  the bucket was deleted since, so it is made again\n")
	}
}
