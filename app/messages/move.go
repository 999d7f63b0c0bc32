package messages

import "holdfast/app/move"

// MovePlan is printed by vault move before each pass that has something to carry, also with --dry-run.
type MovePlan struct {
	DryRun      bool         `json:"dry_run"`
	Name        string       `json:"name"`
	OldVault    string       `json:"old_vault"`
	Snapshots   int          `json:"snapshots"`
	Objects     int          `json:"objects"`
	Buckets     []string     `json:"buckets"`
	Roots       int64        `json:"ipfs_roots"`
	StrictHolds []StrictHold `json:"strict_holds"`
	Locks       []Locks      `json:"locks"`
	States      []HeldState  `json:"held_states"` // of the buckets
	Doubts      []string     `json:"doubts"`      // why the old vault may have data that is not carried
}

// MessageType implements Message.
func (MovePlan) MessageType() string { return "move_plan" }

type StrictHold struct {
	ID       string `json:"id"` // of the snapshot
	Device   string `json:"device"`
	Until    Time   `json:"until,omitzero"`
	Left     bool   `json:"left_behind"`
	Weakened bool   `json:"weakened"` // it becomes a plain hold
}

type HeldState struct {
	ID    string `json:"id"`
	Time  Time   `json:"time,omitzero"`
	Until Time   `json:"until,omitzero"`
	Left  bool   `json:"left_behind"`
}

type Locks struct {
	Bucket     string          `json:"bucket"`
	Versions   int64           `json:"versions"` // whose locks are carried
	Bytes      int64           `json:"bytes"`
	Compliance int64           `json:"compliance"`
	Governance int64           `json:"governance"`
	Legal      int64           `json:"legal_holds"`
	OnlyHeld   int64           `json:"only_held"` // that the bucket has dropped or unlocked
	Left       int64           `json:"left_behind"`
	Weakened   bool            `json:"weakened"` // their strict holds get shorter
	First      []LockedVersion `json:"first"`    // up to 20
}

type LockedVersion struct {
	Key     string `json:"key"`
	Version string `json:"version_id"`
	Mode    string `json:"mode,omitempty"` // governance or compliance
	Until   *Time  `json:"until,omitzero"`
	Legal   bool   `json:"legal_hold"`
}

// MoveVault is printed by vault move before it creates the new vault, also with --dry-run.
type MoveVault struct {
	NewVault
	StrictHolds int64 `json:"strict_holds_seconds"`
	Guarded     bool  `json:"guarded_membership"`
}

// MessageType implements Message.
func (MoveVault) MessageType() string { return "move_vault" }

// MoveEnd is printed by vault move at its end, also if it does not switch because items are lost or in doubt.
type MoveEnd struct {
	Name     string `json:"name"`
	OldVault string `json:"old_vault"`
	NewVault string `json:"new_vault"`
	OldName  string `json:"old_name"` // on this machine, now
	NewName  string `json:"new_name"`
	Switched bool   `json:"switched"`
	Kit      string `json:"kit,omitempty"` // where the new one was written
	move.Result
	Left      []string `json:"left_behind"` // as --leave has named them
	Skipped   []string `json:"skipped"`
	BucketsAt *Time    `json:"buckets_at,omitzero"` // later writes to the buckets stayed behind
	Todo      []Todo   `json:"todo"`
}

// MessageType implements Message.
func (MoveEnd) MessageType() string { return "move" }

// MoveRoom is printed by vault move if the nodes have no room for everything. Its sizes are before redundancy.
type MoveRoom struct {
	Needs     int64           `json:"bytes_needed"`
	Free      int64           `json:"bytes_free"`
	Offer     int64           `json:"bytes_to_offer"` // by each operator of limited_by, beyond its present offer
	LimitedBy []string        `json:"limited_by"`
	Snapshots []UnfitSnapshot `json:"snapshots"` // that would stay behind, like the rest
	States    []HeldState     `json:"held_states"`
	Buckets   []string        `json:"buckets"`
	Locks     []Locks         `json:"locks"`
}

// MessageType implements Message.
func (MoveRoom) MessageType() string { return "move_room" }

type UnfitSnapshot struct {
	ID          string `json:"id"`
	Time        Time   `json:"time,omitzero"`
	Device      string `json:"device"`
	HeldUntil   *Time  `json:"held_until,omitzero"`
	StrictUntil *Time  `json:"strict_until,omitzero"`
}
