package tablestore

import "holdfast/bucket/journal"

// Tip is where the reading of a table has ended.
type Tip struct {
	Epoch    uint64            // of its commit, and so of the records after that
	Seatings []journal.Seating // of the commit's open logs; none after a shutdown
	At       journal.Position  // behind the last record that was read, or the start of the first open log
}

// Tip lets a reader that has not asked the holders judge whether a record may follow.
func (s *Snapshot) Tip() Tip {
	h, at := s.current(), s.local.durable.Load().At
	if at.Same(h.End) {
		at = h.End
	}
	return Tip{h.Epoch, h.Seatings, at}
}
