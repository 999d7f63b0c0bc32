package messages

import "holdfast/app/move"

// MovePlan is printed by vault move before each pass that has something to carry, also with --dry-run.
type MovePlan struct {
	DryRun      bool         `json:"dry_run"`
	Name        string       `json:"name"`         // of the vault on this machine
	OldVault    string       `json:"old_vault"`    // the ID of the vault that is left
	Snapshots   int          `json:"snapshots"`    // to carry
	Objects     int          `json:"objects"`      // from put, to carry
	Buckets     []string     `json:"buckets"`      // the names of those to carry
	Roots       int64        `json:"ipfs_roots"`   // to carry
	StrictHolds []StrictHold `json:"strict_holds"` // of the snapshots to carry
	Locks       []Locks      `json:"locks"`        // the locked versions of each bucket
	States      []HeldState  `json:"held_states"`  // of the buckets
	Doubts      []string     `json:"doubts"`       // why the old vault may have data that is not carried
}

// MessageType implements Message.
func (MovePlan) MessageType() string { return "move_plan" }

type StrictHold struct {
	ID       string `json:"id"`             // of the snapshot
	Device   string `json:"device"`         // the name of the device that made the snapshot
	Until    Time   `json:"until,omitzero"` // the end of the hold
	Left     bool   `json:"left_behind"`    // the hold is not carried
	Weakened bool   `json:"weakened"`       // it becomes a plain hold
}

type HeldState struct {
	ID    string `json:"id"`             // of the state
	Time  Time   `json:"time,omitzero"`  // that the state stands for
	Until Time   `json:"until,omitzero"` // the end of its hold
	Left  bool   `json:"left_behind"`    // its hold is not carried
}

type Locks struct {
	Bucket     string          `json:"bucket"`
	Versions   int64           `json:"versions"`    // whose locks are carried
	Bytes      int64           `json:"bytes"`       // of those versions
	Compliance int64           `json:"compliance"`  // versions that are locked in compliance mode
	Governance int64           `json:"governance"`  // versions that are locked in governance mode
	Legal      int64           `json:"legal_holds"` // versions with a legal hold
	OnlyHeld   int64           `json:"only_held"`   // that the bucket has dropped or unlocked
	Left       int64           `json:"left_behind"` // versions whose locks are not carried
	Weakened   bool            `json:"weakened"`    // their strict holds get shorter
	First      []LockedVersion `json:"first"`       // up to 20
}

type LockedVersion struct {
	Key     string `json:"key"` // of the object
	Version string `json:"version_id"`
	Mode    string `json:"mode,omitempty"` // governance or compliance
	Until   *Time  `json:"until,omitzero"` // the end of the lock
	Legal   bool   `json:"legal_hold"`
}

// MoveVault is printed by vault move before it creates the new vault, also with --dry-run.
type MoveVault struct {
	NewVault
	StrictHolds int64 `json:"strict_holds_seconds"` // the longest strict hold that the new vault allows
	Guarded     bool  `json:"guarded_membership"`   // guardians must approve each operator that the kit brings in
}

// MessageType implements Message.
func (MoveVault) MessageType() string { return "move_vault" }

// MoveEnd is printed by vault move at its end, also if it does not switch because items are lost or in doubt.
type MoveEnd struct {
	Name     string `json:"name"`          // of the vault on this machine
	OldVault string `json:"old_vault"`     // the old vault's ID
	NewVault string `json:"new_vault"`     // the new vault's ID
	OldName  string `json:"old_name"`      // on this machine, now
	NewName  string `json:"new_name"`      // of the new vault on this machine, now
	Switched bool   `json:"switched"`      // this machine now uses the new vault
	Kit      string `json:"kit,omitempty"` // where the new one was written
	move.Result
	Left      []string `json:"left_behind"`         // as --leave has named them
	Skipped   []string `json:"skipped"`             // as --skip has named them
	BucketsAt *Time    `json:"buckets_at,omitzero"` // later writes to the buckets stayed behind
	Todo      []Todo   `json:"todo"`                // what the owner still has to do
}

// MessageType implements Message.
func (MoveEnd) MessageType() string { return "move" }

// MoveRoom is printed by vault move if the nodes have no room for everything. Its sizes are before redundancy.
type MoveRoom struct {
	Needs     int64           `json:"bytes_needed"`   // to carry everything
	Free      int64           `json:"bytes_free"`     // that the new vault can take
	Offer     int64           `json:"bytes_to_offer"` // by each operator of limited_by, beyond its present offer
	LimitedBy []string        `json:"limited_by"`     // the operators that lack space
	Snapshots []UnfitSnapshot `json:"snapshots"`      // that would stay behind, like the rest
	States    []HeldState     `json:"held_states"`    // that would stay behind
	Buckets   []string        `json:"buckets"`        // the names of those that would stay behind
	Locks     []Locks         `json:"locks"`          // the locked versions that would stay behind
}

// MessageType implements Message.
func (MoveRoom) MessageType() string { return "move_room" }

type UnfitSnapshot struct {
	ID          string `json:"id"`                    // of the snapshot
	Time        Time   `json:"time,omitzero"`         // of the snapshot
	Device      string `json:"device"`                // the name of the device that made it
	HeldUntil   *Time  `json:"held_until,omitzero"`   // the end of its holds
	StrictUntil *Time  `json:"strict_until,omitzero"` // the end of its strict holds
}
