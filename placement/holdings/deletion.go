package holdings

import "holdfast/internal/ident"

// Deletion is what erasing some segments would end.
type Deletion struct {
	Segments int
	Bytes    int64 // of their data
	Stored   int64 // that the nodes get back, redundancy included
}

// Without weighs the erasure of some segments, each named once. Those that the vault does not have count for nothing.
func (h *Holdings) Without(segments []ident.CID) (d Deletion) {
	var rows []Row
	for _, id := range segments {
		s, found := h.custody.Find(id)
		if !found {
			continue
		}
		rows = h.rowsOf(s, rows[:0])
		d.Segments++
		d.Bytes += s.Bytes()
		d.Stored += int64(count(rows, Gone)) * s.RowSize
	}
	return d
}
