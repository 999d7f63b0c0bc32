package order

import (
	"slices"

	"holdfast/internal/ident"
)

// Report is what seats hold of a vault after they have obeyed its orders. Bytes are those on the disks.
type Report struct {
	Used       int64       `json:"used"`
	Trash      int64       `json:"trash"`      // bytes of Used that wait for their trash time
	Leftovers  int64       `json:"leftovers"`  // bytes of Used that no entry names
	Waiting    []ident.CID `json:"waiting"`    // the requests that have something in the trash, and no order
	Unfinished bool        `json:"unfinished"` // something that is ordered is still to be erased
	Why        string      `json:"why"`        // what has delayed that, if it is known
}

// Add returns the report of the seats of both.
func (r Report) Add(other Report) Report {
	r.Used, r.Trash, r.Leftovers = r.Used+other.Used, r.Trash+other.Trash, r.Leftovers+other.Leftovers
	r.Waiting = slices.Concat(r.Waiting, other.Waiting)
	slices.SortFunc(r.Waiting, ident.CID.Compare)
	r.Waiting = slices.Compact(r.Waiting)
	if other.Unfinished {
		r.Unfinished, r.Why = true, other.Why
	}
	return r
}
