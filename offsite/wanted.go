package offsite

import (
	"iter"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// wantedSet is every object of a plan and its spare, with the end of its hold. A nil set has none.
type wantedSet struct {
	segments []segment
	numbers  map[ident.CID]int32 // in segments
	files    map[layout.Object]bool
	longest  time.Time
}

func (p *plan) wanted() *wantedSet {
	w := &wantedSet{segments: p.Segments, numbers: make(map[ident.CID]int32, len(p.Segments)), files: map[layout.Object]bool{}}
	for i, s := range p.Segments {
		w.numbers[s.ID], w.longest = int32(i), later(w.longest, s.Held)
	}
	for _, o := range slices.Concat(p.chains()...) {
		w.files[o] = true
	}
	return w
}

// lookUp returns the end of an object's hold, and whether it is wanted at all.
//
// SPEC: The ledger's files are locked as long as the longest held segment.
func (w *wantedSet) lookUp(o layout.Object) (held time.Time, isWanted bool) {
	if w == nil {
		return time.Time{}, false
	}
	if o.Kind != layout.Shard && w.files[o.Original()] {
		return w.longest, true
	}
	i, isNeeded := w.numbers[o.ID]
	if o.Kind != layout.Shard || !isNeeded || o.Number >= w.segments[i].Rows {
		return time.Time{}, false
	}
	return w.segments[i].Held, true
}

func (w *wantedSet) hold(o layout.Object) time.Time {
	held, _ := w.lookUp(o)
	return held
}

func (w *wantedSet) has(o layout.Object) bool {
	_, isWanted := w.lookUp(o)
	return isWanted
}

// unwantedShards yields the shards and spares that the inventory has and the plan has not. It unpacks no item.
func (m *mirror) unwantedShards(yield func(layout.Object) bool) {
	for key, family := range m.inv.eachFamily {
		if key.kind != layout.Shard {
			continue
		}
		rows := m.wanted.rowsOf(key.id)
		for slot := range members(family) {
			if o := key.object(slot); o.Number >= rows && !yield(o) {
				return
			}
		}
	}
}

// rowsOf returns how many rows of a segment are wanted.
func (w *wantedSet) rowsOf(id ident.CID) int {
	if w == nil {
		return 0
	}
	if i, isNeeded := w.numbers[id]; isNeeded {
		return w.segments[i].Rows
	}
	return 0
}

// all yields the ledger's files and then the shards. Their order differs each time, so each gets its chance to be a witness.
func (w *wantedSet) all() iter.Seq[layout.Object] {
	return func(yield func(layout.Object) bool) {
		if w == nil {
			return
		}
		both := func(o layout.Object) bool { return yield(o) && yield(o.AsSpare()) }
		for o := range w.files {
			if !both(o) {
				return
			}
		}
		for id, i := range w.numbers {
			for row := range w.segments[i].Rows {
				if !both(layout.Object{Kind: layout.Shard, ID: id, Number: row}) {
					return
				}
			}
		}
	}
}

func (w *wantedSet) count() (n int) {
	for range w.all() {
		n++
	}
	return n
}
