package history

import (
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
)

// This file holds what the history knows of which bodies were read, and when it forgets one again.

// IsRead reports whether the segments of an entry are known.
func (h *History) IsRead(entry ident.CID) bool {
	_, known := h.Introduced.Entries[entry]
	return known
}

// HasUnread reports whether some lane has a snapshot whose segments are not known.
func (h *History) HasUnread() bool {
	for _, links := range h.Lanes {
		for i := range links {
			if links[i].Entry.Kind == ledger.KindSnapshot && !h.IsRead(links[i].CID) {
				return true
			}
		}
	}
	return false
}

// Segments returns how many segments a lane has up to its last entry that was read, at a height or below.
func (h *History) Segments(lane ident.PublicKey, upto int64) int64 {
	links := h.Lanes[lane]
	for i := min(upto, int64(len(links))) - 1; i >= 0; i-- {
		if in, known := h.Introduced.Entries[links[i].CID]; known {
			return in.End()
		}
	}
	return 0
}

// IsTraced reports whether every entry was read that introduces a segment of a snapshot's reference set.
func (h *History) IsTraced(entry ident.CID) bool { return h.Introduced.Entries[entry].traced }

// NoteTraced makes IsTraced true for snapshots that were read.
func (h *History) NoteTraced(links []Link) {
	for _, l := range links {
		if in, known := h.Introduced.Entries[l.CID]; known && !in.traced {
			in.traced = true
			h.Introduced.Entries[l.CID] = in
			h.Unwritten++
		}
	}
}

// Shed forgets the segments and the cached body of deleted snapshots once all these segments are released,
// except for the newest snapshot of each lane. No deleted snapshot stays traced, so one that is brought back
// has its entries read again.
func (h *History) Shed(deleted func(entry ident.CID) bool, released map[ident.CID]bool) {
	for _, links := range h.Lanes {
		newest := true
		for i := len(links) - 1; i >= 0; i-- {
			l := &links[i]
			in, known := h.Introduced.Entries[l.CID]
			switch {
			case !known || !deleted(l.CID):
			case !newest && in.Besides(released) == 0:
				delete(h.Introduced.Entries, l.CID)
				linkguard.Remove(h.BodyPath(*l))
			default:
				in.traced = false
				h.Introduced.Entries[l.CID] = in
			}
			newest = newest && l.Entry.Kind != ledger.KindSnapshot
		}
	}
}
