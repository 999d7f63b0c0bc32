package index

import "holdfast/internal/ident"

// SetReleased says which segments are being let go of, or are gone. What they hold is
// no reason not to send a chunk again, and is looked for elsewhere first. The set
// replaces the one before it and ends with the index: a release can be undone, so
// whoever opens the index asks the ledger anew. The caller changes it no more.
func (x *Index) SetReleased(segments map[ident.CID]bool) { x.released.Store(&segments) }

// IsReleased reports whether a segment is in the set of SetReleased.
func (x *Index) IsReleased(segment ident.CID) bool {
	set := x.released.Load()
	return set != nil && (*set)[segment]
}

// SetForeign names the entries whose claims are no reason not to send a chunk again, whichever
// segments they point to. The set is kept like that of SetReleased.
func (x *Index) SetForeign(entries map[ident.CID]bool) { x.foreign.Store(&entries) }

// reusable reports whether something new may be built on a place.
func (x *Index) reusable(c candidate) bool {
	foreign := x.foreign.Load()
	return !x.IsReleased(c.Segment) && (foreign == nil || !(*foreign)[c.entry])
}
