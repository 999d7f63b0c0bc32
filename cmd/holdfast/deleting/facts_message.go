package deleting

import (
	"encoding/hex"

	"holdfast/cmd/holdfast/cli"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/visit"
)

// factsObject is what a request means, by the verified ledger.
type factsObject struct {
	Deletes *deletionObject `json:"deletes,omitempty"` // absent for a charter
	Rules   []ruleObject    `json:"rules"`             // that a requested charter changes
}

type deletionObject struct {
	groupObject
	Backups   groupObject     `json:"backups"`                  // the same without commits of the buckets and records of tags
	Unseen    int             `json:"unseen"`                   // going snapshots that no member has shown
	Commits   int             `json:"bucket_commits,omitempty"` // going snapshots that are commits of the buckets
	Machines  []machineObject `json:"machines"`                 // whose snapshots would go
	UndoUntil *cli.Time       `json:"undo_until,omitzero"`      // the end of the trash time
	Doubt     string          `json:"doubt,omitempty"`          // why other deletions may be hidden
}

type groupObject struct {
	Outcome    visit.Outcome `json:"outcome"`    // whether a complete backup would remain: some, none or unknown
	Total      int           `json:"total"`      // snapshots before the deletion
	Going      tallyObject   `json:"going"`      // those that would be deleted
	Remaining  tallyObject   `json:"remaining"`  // those that would stay
	Unverified int           `json:"unverified"` // remaining snapshots that may be incomplete
	Partial    int           `json:"partial"`    // checkpoints and replacements, which do not count as remaining
	Requested  int           `json:"requested"`  // snapshots that other open requests name
}

type machineObject struct {
	Device  string `json:"device"`  // its key
	Name    string `json:"name"`    // empty if unknown
	Revoked bool   `json:"revoked"` // the device is revoked
	groupObject
	NewestCommit bool           `json:"newest_bucket_commit,omitempty"` // its newest commit of the buckets goes
	Sources      []sourceObject `json:"sources"`                        // its sets of backed-up paths
}

type sourceObject struct {
	Source string `json:"source"` // a keyed hash of its paths
	groupObject
}

type tallyObject struct {
	Count  int            `json:"count"`           // of the snapshots
	First  *dateObject    `json:"first,omitempty"` // the oldest one's date
	Last   *dateObject    `json:"last,omitempty"`  // the newest one's date
	Added  int64          `json:"added"`           // bytes that they stored anew; -1 if unknown
	Newest []listedObject `json:"newest"`          // at most 5
}

type dateObject struct {
	Time    cli.Time `json:"time,omitzero"` // of the snapshot
	Claimed bool     `json:"claimed"`       // by the device alone; otherwise members certified it
}

type listedObject struct {
	ID string `json:"id"` // of the snapshot
	dateObject
	Size  int64 `json:"size"`  // bytes of stored data that it refers to; -1 if unknown
	Added int64 `json:"added"` // the part that it stored anew; -1 if unknown
}

type ruleObject struct {
	Rule   visit.Rule `json:"rule"`   // which rule changes
	Before string     `json:"before"` // empty for what is replaced as a whole
	After  string     `json:"after"`  // its new value
}

func FactsObjectOf(k requests.Case, f visit.Facts) *factsObject {
	out := &factsObject{Rules: []ruleObject{}}
	for _, c := range f.Changes {
		r := ruleObject{Rule: c.Rule}
		if c.Unit == visit.Parties {
			r.Before, r.After = partiesText(c.Before.List, c.After.List), partiesText(c.After.List, c.Before.List)
		} else if c.Unit != visit.Replaced {
			r.Before, r.After = valueText(c, c.Before), valueText(c, c.After)
		}
		out.Rules = append(out.Rules, r)
	}
	if k.Request.Kind == ledger.RequestCharter {
		return out
	}
	out.Deletes = &deletionObject{
		groupObject: groupObjectOf(f.All), Backups: groupObjectOf(f.Group), Unseen: f.Unseen, Commits: f.Buckets.Going.Count,
		Machines: []machineObject{}, UndoUntil: cli.TimeIfSet(f.UndoUntil),
	}
	if f.Doubt != nil {
		out.Deletes.Doubt = f.Doubt.Error()
	}
	for _, m := range f.Machines {
		one := machineObject{Device: m.Key.String(), Name: m.Name, Revoked: m.Revoked, NewestCommit: m.NewestCommit, groupObject: groupObjectOf(m.All)}
		for _, s := range m.Sources {
			one.Sources = append(one.Sources, sourceObject{hex.EncodeToString(s.ID[:]), groupObjectOf(s.Group)})
		}
		out.Deletes.Machines = append(out.Deletes.Machines, one)
	}
	return out
}

func groupObjectOf(g visit.Group) groupObject {
	return groupObject{g.Outcome, g.Total, tallyObjectOf(g.Going), tallyObjectOf(g.Remaining), g.Unverified, g.Partial, g.Requested}
}

func tallyObjectOf(t visit.Tally) tallyObject {
	date := func(d visit.Date) dateObject { return dateObject{cli.Time(d.Time), d.Claimed} }
	out := tallyObject{Count: t.Count, Added: t.Added, Newest: []listedObject{}}
	for _, s := range t.Newest {
		out.Newest = append(out.Newest, listedObject{s.ID.Hex(), date(s.Date), s.Size, s.Added})
	}
	if len(t.Newest) > 0 {
		out.First, out.Last = new(date(t.First)), new(date(t.Last))
	}
	return out
}
