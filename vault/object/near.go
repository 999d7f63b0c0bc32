package object

import (
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule that a reader takes what its own machine has, since those bytes cross no line.
//
// SPEC: Rows on the reader's own machine come first.

// nearLine is a Line that knows which nodes run on this machine.
type nearLine interface {
	IsNear(node ident.PublicKey) bool
}

// isNear reports whether the holder of a row is known to run on this machine.
func (r *Reader) isNear(t *target, row int) bool {
	line, knows := r.cfg.Line.(nearLine)
	return knows && !t.node(row).IsZero() && line.IsNear(t.node(row))
}

// withNear puts spare rows of this machine in place of data rows of others, unless the line is fast. It returns
// copies of both lists, and whether it has changed them.
func (r *Reader) withNear(t *target, first, spare, good []int) (rows, others []int, changed bool) {
	if r.stripes == nil || r.stripes.fast.Load() {
		return first, spare, false
	}
	rows, others = slices.Clone(first), slices.Clone(spare)
	for i, row := range spare {
		if !slices.Contains(good, row) || !r.isNear(t, row) {
			continue
		}
		if slot := r.slowestSlot(t, rows); slot >= 0 {
			rows[slot], others[i], changed = row, rows[slot], true
		}
	}
	return rows, slices.DeleteFunc(others, func(row int) bool { return row < 0 }), changed
}

// slowestSlot returns a slot without a row, or else the one whose row would come last from another machine, or -1.
func (r *Reader) slowestSlot(t *target, rows []int) int {
	slowest, longest := slices.Index(rows, -1), int64(-1)
	if slowest >= 0 {
		return slowest
	}
	for slot, row := range rows {
		takes := int64(r.stripes.speeds.Prospect(t.node(row), t.row).Takes)
		if takes > longest && !r.isNear(t, row) {
			slowest, longest = slot, takes
		}
	}
	return slowest
}

// hasAllNear reports whether this machine has k rows of a segment, from which it can rebuild one that it lacks.
func (r *Reader) hasAllNear(t *target, lacking int) bool {
	if r.stripes == nil || r.isNear(t, lacking) {
		return false
	}
	near := 0
	for row := range t.n() {
		if r.isNear(t, row) {
			near++
		}
	}
	return near >= t.k()
}

// nearFirst sorts rows so that those of this machine come first.
func (r *Reader) nearFirst(t *target, rows []int) []int {
	var near, far []int
	for _, row := range rows {
		if r.isNear(t, row) {
			near = append(near, row)
		} else {
			far = append(far, row)
		}
	}
	return append(near, far...)
}

// lineTo returns the line that the read of a row waits for.
//
// SPEC: A read does not wait for another machine while this one has k rows of the segment.
func (r *Reader) lineTo(t *target, row int) Line {
	if r.hasAllNear(t, row) {
		return fastLine{}
	}
	return r.cfg.Line
}
