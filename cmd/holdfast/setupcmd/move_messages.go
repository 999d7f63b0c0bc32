package setupcmd

import (
	"time"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/bucketcopy"
	"holdfast/internal/prose"
	"holdfast/vault/datakind"
)

func statesOf(states []move.HeldState) []messages.HeldState {
	all := []messages.HeldState{}
	for _, s := range states {
		all = append(all, messages.HeldState{ID: s.Entry.Hex(), Time: cli.Time(s.At), Until: cli.Time(s.HeldUntil), Left: s.Left})
	}
	return all
}

func (m *mover) planOf(s move.Survey, limit time.Duration) messages.MovePlan {
	p := messages.MovePlan{
		DryRun: m.session.timers.Dry, Name: m.plan.Name, OldVault: m.move.Old.String(), Snapshots: s.Snapshots, Objects: s.Objects, Roots: s.Buckets.Roots,
		Buckets: []string{}, StrictHolds: []messages.StrictHold{}, Locks: []messages.Locks{}, Doubts: prose.ListOf(s.Doubts),
		States: statesOf(s.States),
	}
	for _, b := range s.Buckets.Buckets {
		p.Buckets = append(p.Buckets, b.Name)
	}
	for _, h := range s.Holds {
		hold := messages.StrictHold{ID: h.Snapshot.ID(), Device: h.Snapshot.Device, Until: cli.Time(h.Until), Left: h.Left, Weakened: h.Weakened(s.Now, limit)}
		p.StrictHolds = append(p.StrictHolds, hold)
	}
	for _, l := range s.Buckets.Locks {
		p.Locks = append(p.Locks, locksOf(l, l.Weakened(s.Now, move.Rules(s.Charter).StrictHolds, limit)))
	}
	return p
}

func locksOf(l bucketcopy.Locks, weakened bool) messages.Locks {
	j := messages.Locks{Bucket: l.Bucket, Versions: l.Versions, Bytes: l.Bytes, Compliance: l.Compliance, Governance: l.Governance, Legal: l.Legal, OnlyHeld: l.OnlyHeld, Left: l.Left, Weakened: weakened, First: []messages.LockedVersion{}}
	for _, v := range l.First {
		j.First = append(j.First, messages.LockedVersion{Key: v.Key, Version: string(v.Version), Mode: modeOf(v.Mode), Until: cli.TimeIfSet(v.Until), Legal: v.Hold == bucket.HoldOn})
	}
	return j
}

// moveLostMessage is printed by vault move for each item that cannot be carried.
type moveLostMessage struct {
	Kind    datakind.Kind `json:"kind"` // of data
	Name    string        `json:"name"` // of the item
	Message string        `json:"message"`
}

func (moveLostMessage) MessageType() string { return "move_lost" }

func (m *mover) emitEnd(todo []messages.Todo) {
	n := m.move.Note
	end := messages.MoveEnd{
		Name: n.Name, OldVault: n.Old.String(), NewVault: n.New.String(), OldName: n.Name, NewName: n.NewName, Kit: m.plan.Written.File,
		Result: n.Result, Left: prose.ListOf(n.Leave), Skipped: prose.ListOf(n.Skip), Todo: append([]messages.Todo{}, todo...),
		BucketsAt: cli.TimeIfSet(n.BucketsAt),
	}
	if end.Doubts = prose.ListOf(end.Doubts); n.Stage == move.Moved {
		end.Switched, end.OldName, end.NewName = true, n.OldName, n.Name
	}
	m.session.Record(end)
}

func todoOf(tasks []move.Task) (all []messages.Todo) {
	for _, t := range tasks {
		all = append(all, messages.Todo(t))
	}
	return all
}
