package bucketcmd

import (
	"fmt"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/bucketpast"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
)

// rewindMessage is printed by bucket rewind when it is done, or at the end of a dry run.
type rewindMessage struct {
	Bucket   string    `json:"bucket"`
	Prefix   string    `json:"prefix,omitempty"` // if only the keys below it are rewound
	To       cli.Time  `json:"to,omitzero"`
	Existed  bool      `json:"existed"`          // at that time; if not, the bucket is removed, or the prefix is emptied
	Remade   bool      `json:"remade,omitempty"` // with a prefix: the bucket was deleted and made again since
	Back     count     `json:"back"`             // objects that come back
	Changed  count     `json:"changed"`          // objects that get their earlier content or metadata
	Gone     count     `json:"gone"`             // objects that did not exist then
	Others   int64     `json:"others"`           // old versions, delete markers, parts, uploads and settings that change
	Locked   int64     `json:"locked"`           // locked versions that go, or get a weaker lock
	Access   bool      `json:"access"`           // the bucket's policy, public access block or ACL changes
	Complete bool      `json:"complete"`         // no write before that time can be missing
	Undo     *cli.Time `json:"undo_to,omitzero"` // the value of --to that undoes it
	DryRun   bool      `json:"dry_run"`

	Closed  *closedAccess `json:"left_closed,omitzero"` // what stays less open than it was then
	Exposed int64         `json:"exposed,omitzero"`     // versions that come back under settings which are more open than those of then

	Prefixes  int       `json:"prefixes,omitempty"` // in the list
	Since     *cli.Time `json:"since,omitzero"`     // in place of to
	Until     *cli.Time `json:"until,omitzero"`
	Conflicts int64     `json:"conflicts"`           // each has had a line of its own
	UndoSince *cli.Time `json:"undo_since,omitzero"` // after --since or --missing: with undo_until and --key :rewind, it undoes this
	UndoUntil *cli.Time `json:"undo_until,omitzero"`

	IdleKeys       []string `json:"unmatched_keys,omitempty"`  // values of --key that match no change
	FurtherKeys    []string `json:"further_keys,omitempty"`    // values of --key for what else that key's holder could have done
	FurtherBuckets []string `json:"further_buckets,omitempty"` // where that key has made changes that this rewind does not look at
}

func (rewindMessage) MessageType() string { return "bucket_rewind" }

type count struct {
	Objects int64 `json:"objects"`
	Bytes   int64 `json:"bytes"`
}

// undoTo is the last second before a rewind: --to means the end of its second, and the changes begin with Began.
func undoTo(p bucketpast.Plan) time.Time { return p.Began.Add(-time.Second) }

// ownChanges chooses what a rewind that keeps later work has done.
func ownChanges(p bucketpast.Plan) changes.Choice {
	return changes.Choice{Since: p.Began, Until: p.Ended, Keys: []string{table.ByRewind}}
}

func (r rewind) message(p bucketpast.Plan, dry bool) rewindMessage {
	second := func(t time.Time) *cli.Time { return cli.TimeIfSet(t.Truncate(time.Second)) }
	m := rewindMessage{
		Bucket: r.name, Prefix: r.prefix, Prefixes: len(r.Prefixes), To: cli.Time(r.To.Truncate(time.Second)),
		Existed: p.Existed, Remade: p.Remade, Back: count(p.Back), Changed: count(p.Changed), Gone: count(p.Gone),
		Others: p.Others, Conflicts: p.Conflicts, Locked: p.Locked, Access: p.Access, Complete: p.Complete, DryRun: dry,
	}
	m.Closed = r.closedAccess(p, dry)
	m.Exposed = p.Exposed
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
	switch {
	case a.JSON:
		m := r.message(p, dry)
		m.IdleKeys, m.FurtherKeys, m.FurtherBuckets = p.Reach.Idle, left.keys, left.buckets
		a.Emit(m)
	case r.keepsLaterWork():
		r.printSelected(a, p, dry)
	default:
		r.printWhole(a, p, dry)
	}
	r.printClosed(a, p, dry)
	if !p.Complete {
		a.Warn("writes from shortly before that time may be missing, since not all nodes have sent theirs%s", prose.Mark(dry && !r.Incomplete, "; the rewind needs --allow-incomplete"))
	}
	if r.Undo != nil && !r.Reopen {
		r.warnOfReach(a, p, left)
	}
	if p.Caveats.MayExpire {
		a.Warn("the bucket's lifecycle rules count from the old dates, so they may delete the objects again")
	}
	if p.Unnamed > 0 {
		a.Warn("--key passes over %s for which no access key is recorded", prose.Plural(int(p.Unnamed), "change"))
	}
	switch locked := prose.Plural(int(p.Locked), "locked version"); {
	case p.Locked > 0 && dry && !r.DropLocked:
		a.Warn("it would remove or unlock %s, so the rewind needs --drop-locked", locked)
	case p.Locked > 0 && !dry && !a.JSON:
		a.PrintHint("holds keep %s; to list them: holdfast bucket locked %s", locked, r.name)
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
		a.PrintHint("to list the prefixes: holdfast bucket du %s", r.name)
	case p.Empty():
		a.Printf("%s is already as it was at %s\n", r.target(), when)
		a.PrintHint("if all is back and an alarm remains, accept that loss; see: holdfast loss list")
	case dry:
		a.Printf("rewinding %s to %s would change:\n", r.target(), when)
		r.printChanges(a, p)
	default:
		a.Printf("%s is as it was at %s:\n", r.target(), when)
		r.printChanges(a, p)
		a.PrintHint("to undo this: %s", r.command(" --to "+flagTime(undoTo(p))))
	}
}

func (r rewind) printSelected(a *cli.App, p bucketpast.Plan, dry bool) {
	idle := p.Empty() && p.Conflicts == 0
	switch {
	case p.Blank:
		a.Printf("nothing to undo: %s has no change%s in that span\n", r.target(), prose.Mark(len(r.keys) > 0, " by that key"))
		a.PrintHint("to see its changes: holdfast history --bucket %s --by key", shell.Quote(r.Bucket))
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
		a.PrintHint("to undo this: %s", r.command(spanFlags(ownChanges(p))))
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
