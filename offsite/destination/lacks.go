package destination

import (
	"time"

	"holdfast/internal/ident"
)

// This file holds what a copy lacks although its last run has succeeded, and what it could give back to the vault.

// Uncommitted describes acknowledged writes to buckets that were in no commit when the copy was last complete.
// It is zero if there were none.
type Uncommitted struct {
	Bytes int64     `json:"bytes,omitzero"` // 0 if the open logs could not be seen, so there only may be some
	Since time.Time `json:"since"`          // the time of the newest commit
}

// LacksWrites reports whether acknowledged writes from before Complete are, or may be, missing in the copy.
func (c Copy) LacksWrites() bool { return !c.Complete.IsZero() && c.Uncommitted != Uncommitted{} }

// AsOf returns the time of the newest state that the copy has whole. It is zero if the copy is not complete.
func (c Copy) AsOf() time.Time {
	if c.LacksWrites() && c.Uncommitted.Since.Before(c.Complete) {
		return c.Uncommitted.Since
	}
	return c.Complete
}

// IsGone reports whether the last run has found the copy's place without the copy. This machine's own disk cannot be away.
func (r Record) IsGone() bool {
	return r.Failure.Cause == Gone || r.SameDisk && r.Failure.Cause == Away
}

// MaxBeyond is how many segments a Healing names.
const MaxBeyond = 1000

// Healing is what a run has done about the segments of which the vault had fewer than k shards. It is zero if there were none.
type Healing struct {
	At     time.Time `json:"at"`
	Healed int       `json:"healed,omitzero"` // were put back, and read again

	Beyond    int         `json:"beyond,omitzero"` // the copy cannot give them either
	BeyondIDs []ident.CID `json:"beyond_ids,omitzero"`

	Blocked  int    `json:"blocked,omitzero"`  // the copy may have them, but they could not be put back
	Obstacle string `json:"obstacle,omitzero"` // why not

	Undone int `json:"undone,omitzero"` // of Healed and Blocked, those that a recent undo may have left in the holders' trash
}

// ProvesLoss reports whether the holders have lost some of the healed or blocked segments, and are not only late with an undo.
func (h Healing) ProvesLoss() bool { return h.Undone == 0 || h.Undone < h.Healed+h.Blocked }
