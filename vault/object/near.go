package object

import (
	"context"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/vault/index"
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

// isCheapRange reports whether a range costs hardly more than its share of the whole segment. Such ranges are
// no reason to fetch the rest, however many there are.
func (r *Reader) isCheapRange(t *target, off, n int64) bool {
	return n >= 2*rangeCost && !r.cfg.Guesses && r.isNear(t, int(off/t.row))
}

// rangeBuffers keeps memory for cheap ranges, which come too fast for the collector.
var rangeBuffers = sync.Pool{New: func() any { return new([]byte) }}

// readCheapRange reads a chunk from some sealed bytes. The cipher authenticates those, so this machine's
// nodes are asked for a proof only if that fails. The proof then shows whose fault it is.
func (r *Reader) readCheapRange(ctx context.Context, t *target, p index.Place, sealed span, dst []byte) ([]byte, error) {
	buf, n := rangeBuffers.Get().(*[]byte), int(sealed.to-sealed.from)
	defer rangeBuffers.Put(buf)
	*buf = slices.Grow((*buf)[:0], n)[:n]
	body, bare := extent{sealed.from, *buf}, *t
	bare.bareIfNear = true
	plain, err := r.openRange(ctx, t, &bare, p, body, dst)
	if isFalse(err) {
		return r.openRange(ctx, t, t, p, body, dst)
	}
	return plain, err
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
