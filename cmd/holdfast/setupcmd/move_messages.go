package setupcmd

import (
	"time"

	"holdfast/app/move"
	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/gateway/bucketcopy"
	"holdfast/internal/prose"
	"holdfast/vault/datakind"
)

// movePlanMessage is printed by vault move before each pass that has something to carry, also with --dry-run.
type movePlanMessage struct {
	DryRun      bool             `json:"dry_run"`
	Name        string           `json:"name"`
	OldVault    string           `json:"old_vault"`
	Snapshots   int              `json:"snapshots"`
	Objects     int              `json:"objects"`
	Buckets     []string         `json:"buckets"`
	Roots       int64            `json:"ipfs_roots"`
	StrictHolds []strictHoldJSON `json:"strict_holds"`
	Locks       []locksJSON      `json:"locks"`
	States      []heldStateJSON  `json:"held_states"` // of the buckets
	Doubts      []string         `json:"doubts"`      // why the old vault may have data that is not carried
}

func (movePlanMessage) MessageType() string { return "move_plan" }

type strictHoldJSON struct {
	ID       string   `json:"id"` // of the snapshot
	Device   string   `json:"device"`
	Until    cli.Time `json:"until,omitzero"`
	Left     bool     `json:"left_behind"`
	Weakened bool     `json:"weakened"` // it becomes a plain hold
}

type heldStateJSON struct {
	ID    string   `json:"id"`
	Time  cli.Time `json:"time,omitzero"`
	Until cli.Time `json:"until,omitzero"`
	Left  bool     `json:"left_behind"`
}

func statesOf(states []move.HeldState) []heldStateJSON {
	all := []heldStateJSON{}
	for _, s := range states {
		all = append(all, heldStateJSON{s.Entry.Hex(), cli.Time(s.At), cli.Time(s.HeldUntil), s.Left})
	}
	return all
}

type locksJSON struct {
	Bucket     string       `json:"bucket"`
	Versions   int64        `json:"versions"` // whose locks are carried
	Bytes      int64        `json:"bytes"`
	Compliance int64        `json:"compliance"`
	Governance int64        `json:"governance"`
	Legal      int64        `json:"legal_holds"`
	OnlyHeld   int64        `json:"only_held"` // that the bucket has dropped or unlocked
	Left       int64        `json:"left_behind"`
	Weakened   bool         `json:"weakened"` // their strict holds get shorter
	First      []lockedJSON `json:"first"`    // up to 20
}

type lockedJSON struct {
	Key     string    `json:"key"`
	Version string    `json:"version_id"`
	Mode    string    `json:"mode,omitempty"` // governance or compliance
	Until   *cli.Time `json:"until,omitzero"`
	Legal   bool      `json:"legal_hold"`
}

func (m *mover) planOf(s move.Survey, limit time.Duration) movePlanMessage {
	p := movePlanMessage{
		DryRun: m.session.timers.Dry, Name: m.plan.Name, OldVault: m.move.Old.String(), Snapshots: s.Snapshots, Objects: s.Objects, Roots: s.Buckets.Roots,
		Buckets: []string{}, StrictHolds: []strictHoldJSON{}, Locks: []locksJSON{}, Doubts: prose.ListOf(s.Doubts),
		States: statesOf(s.States),
	}
	for _, b := range s.Buckets.Buckets {
		p.Buckets = append(p.Buckets, b.Name)
	}
	for _, h := range s.Holds {
		hold := strictHoldJSON{h.Snapshot.ID(), h.Snapshot.Device, cli.Time(h.Until), h.Left, h.Weakened(s.Now, limit)}
		p.StrictHolds = append(p.StrictHolds, hold)
	}
	for _, l := range s.Buckets.Locks {
		p.Locks = append(p.Locks, locksOf(l, l.Weakened(s.Now, move.Rules(s.Charter).StrictHolds, limit)))
	}
	return p
}

func locksOf(l bucketcopy.Locks, weakened bool) locksJSON {
	j := locksJSON{l.Bucket, l.Versions, l.Bytes, l.Compliance, l.Governance, l.Legal, l.OnlyHeld, l.Left, weakened, []lockedJSON{}}
	for _, v := range l.First {
		j.First = append(j.First, lockedJSON{v.Key, string(v.Version), modeOf(v.Mode), cli.TimeIfSet(v.Until), v.Hold == bucket.HoldOn})
	}
	return j
}

// moveVaultMessage is printed by vault move before it creates the new vault, also with --dry-run.
type moveVaultMessage struct {
	vaultJSON
	StrictHolds int64 `json:"strict_holds_seconds"`
	Guarded     bool  `json:"guarded_membership"`
}

func (moveVaultMessage) MessageType() string { return "move_vault" }

// moveLostMessage is printed by vault move for each item that cannot be carried.
type moveLostMessage struct {
	Kind    datakind.Kind `json:"kind"`
	Name    string        `json:"name"`
	Message string        `json:"message"`
}

func (moveLostMessage) MessageType() string { return "move_lost" }

// moveMessage is printed by vault move at its end, also if it does not switch because items are lost or in doubt.
type moveMessage struct {
	Name     string `json:"name"`
	OldVault string `json:"old_vault"`
	NewVault string `json:"new_vault"`
	OldName  string `json:"old_name"` // on this machine, now
	NewName  string `json:"new_name"`
	Switched bool   `json:"switched"`
	Kit      string `json:"kit,omitempty"` // where the new one was written
	move.Result
	Left      []string   `json:"left_behind"` // as --leave has named them
	Skipped   []string   `json:"skipped"`
	BucketsAt *cli.Time  `json:"buckets_at,omitzero"` // later writes to the buckets stayed behind
	Todo      []todoJSON `json:"todo"`
}

func (moveMessage) MessageType() string { return "move" }

func (m *mover) emitEnd(todo []todoJSON) {
	n := m.move.Note
	end := moveMessage{
		Name: n.Name, OldVault: n.Old.String(), NewVault: n.New.String(), OldName: n.Name, NewName: n.NewName, Kit: m.plan.Written.File,
		Result: n.Result, Left: prose.ListOf(n.Leave), Skipped: prose.ListOf(n.Skip), Todo: append([]todoJSON{}, todo...),
		BucketsAt: cli.TimeIfSet(n.BucketsAt),
	}
	if end.Doubts = prose.ListOf(end.Doubts); n.Stage == move.Moved {
		end.Switched, end.OldName, end.NewName = true, n.OldName, n.Name
	}
	if m.session.JSON {
		m.session.Emit(end)
	}
}
