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

// SetSigned names the only entries whose claims are a reason not to send a chunk again, besides those
// of AddOwn. Nil names all. The set is kept like that of SetReleased.
func (x *Index) SetSigned(entries map[ident.CID]bool) { x.signed.Store(&entries) }

// reusable reports whether something new may be built on a place.
func (x *Index) reusable(c candidate) bool {
	if x.IsReleased(c.Segment) {
		return false
	}
	if signed := x.signed.Load(); signed == nil || *signed == nil || (*signed)[c.entry] {
		return true
	}
	_, made := x.made.Load(c.entry)
	return made
}
