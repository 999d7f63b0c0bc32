package releases

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// UndoneSince returns the segments whose release was undone after a time, and when.
func (s *Set) UndoneSince(since time.Time) map[ident.CID]time.Time {
	out := map[ident.CID]time.Time{}
	for _, c := range s.Certs {
		if !c.TakenBack() {
			continue
		}
		undo, err := ledger.ReadUndoCertificate(c.Undo)
		at := undo.Time()
		if err != nil || !at.After(since) {
			continue
		}
		for _, id := range c.Content.Segments {
			if at.After(out[id]) {
				out[id] = at
			}
		}
	}
	return out
}
