package index

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// finder looks chunks up in one transaction. It reads each claim once: a commit has many chunks in few segments.
type finder struct {
	t      tx
	runs   []cursor // the oldest first
	shared *settled
	loose  map[string]bool // the keys of tableChunks; nil if they were not listed
}

func (x *Index) newFinder(t tx) *finder {
	shared := t.settled()
	runs := shared.runsIn(t)
	f := &finder{t: t, runs: make([]cursor, len(runs)), shared: shared}
	for i, r := range runs {
		f.runs[i] = x.newCursor(t, r)
	}
	return f
}

// frame is a claim, if it is of a complete commit.
type frame struct {
	claim
	valid bool
}

func (f *finder) find(kind seal.Kind, id seal.ChunkID) []candidate {
	return f.candidates(nil, kind, id, f.appendSpots(nil, kind, id))
}

// appendSpots appends all spots of a chunk, the oldest first.
func (f *finder) appendSpots(all []spot, kind seal.Kind, id seal.ChunkID) []spot {
	key, first := chunkKey(kind, id), len(all)
	for i := range f.runs {
		all = f.runs[i].appendSpots(all, f.t, key)
	}
	if f.loose != nil && !f.loose[key] {
		return all
	}
	p, _ := get(f.t, tableChunks, key)
	for _, s := range decodeSpots(p) {
		if !slices.ContainsFunc(all[first:], func(o spot) bool { return o.claim == s.claim && o.offset == s.offset }) {
			all = append(all, s)
		}
	}
	return all
}

// candidates returns those of a chunk's spots that are in complete commits, newest first. It reuses a buffer.
func (f *finder) candidates(buffer []candidate, kind seal.Kind, id seal.ChunkID, list []spot) []candidate {
	found := slices.Grow(buffer[:0], len(list))
	for i := len(list) - 1; i >= 0; i-- {
		s := list[i]
		c := f.shared.frameIn(f.t, s.claim)
		if !c.valid {
			continue
		}
		row := seal.Row{ID: id, Offset: s.offset, Stored: s.stored, Plain: s.plain, Kind: kind, Coding: s.coding}
		place := Place{Segment: c.segment, Lane: c.lane, Header: c.header, Sealed: c.sealed, Row: row}
		if newer := rank(found, c.lane); newer < MaxPlaces {
			found = append(found, candidate{place, c.entry, newer})
		}
	}
	return found
}

func readFrame(t tx, number uint64) frame {
	c, ok := getClaim(t, number)
	if !ok {
		return frame{}
	}
	p, ok := getProgress(t, c.entry)
	return frame{c, ok && p.done && number-p.base < uint64(p.count)}
}

func rank(found []candidate, lane ident.PublicKey) int {
	n := 0
	for _, f := range found {
		if f.Lane == lane {
			n++
		}
	}
	return n
}
