package index

import (
	"encoding/binary"
	"fmt"
	"slices"

	budget "holdfast/internal/system/memory"
	"holdfast/seal"
)

// This file looks up very many chunks. A look-up verifies a whole block for one chunk, and reads the chunk's claim.
// Chunks with similar IDs share a block, and neighbours in a file share a claim. So the blocks are read in the order of
// the IDs, and the claims in the caller's order.

// ManyAtOnce returns how many chunks to collect for EachPlaces. Each takes about 100 bytes of memory.
func ManyAtOnce() int { return budget.Pick(1<<16, 1<<17, 1<<18) }

const (
	inOneView    = 1 << 11 // chunks
	positionBits = 24      // of a sort key; the bits above them are the start of an ID
	spotsForEach = 2       // that are kept for a chunk on average; chunks beyond that are looked up one by one
)

// PlacesAll is Places for many chunks. The places of each chunk come newest first.
func (x *Index) PlacesAll(kind seal.Kind, ids []seal.ChunkID) ([][]Place, error) {
	all := make([][]Place, 0, len(ids))
	err := x.EachPlaces(kind, ids, func(_ seal.ChunkID, places []Place) error {
		all = append(all, append([]Place(nil), places...))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// EachPlaces calls f for each of some chunks, in their order, until it fails. The places come newest first, and are
// valid during the call, which may use the index. The more chunks there are, the less each one costs.
func (x *Index) EachPlaces(kind seal.Kind, ids []seal.ChunkID, f func(seal.ChunkID, []Place) error) error {
	for many := range slices.Chunk(ids, 1<<positionBits) {
		b := batch{x: x, kind: kind, ids: many}
		if err := b.readSpots(); err != nil {
			return fmt.Errorf("look up %d chunks: %w", len(ids), err)
		}
		for first := 0; first < len(many); first += inOneView {
			if err := b.tell(first, min(first+inOneView, len(many)), f); err != nil {
				return err
			}
		}
	}
	return nil
}

// batch is one call of EachPlaces.
type batch struct {
	x    *Index
	kind seal.Kind
	ids  []seal.ChunkID

	spots  []spot
	ranges []span // of each chunk in spots; empty if it has none, or if they did not fit

	places []Place // of the chunks of one view
	ends   []int   // where each of those ends in places
}

type span struct{ from, to uint32 }

func (b *batch) readSpots() error {
	order := make([]uint64, len(b.ids))
	for i := range b.ids {
		order[i] = binary.BigEndian.Uint64(b.ids[i][:])>>positionBits<<positionBits | uint64(i)
	}
	slices.Sort(order)
	b.spots, b.ranges = make([]spot, 0, len(b.ids)), make([]span, len(b.ids))
	var loose map[string]bool
	for some := range slices.Chunk(order, inOneView) {
		err := b.x.view(func(t tx) {
			if loose == nil && len(order) > inOneView {
				loose = looseKeys(t)
			}
			f := b.x.newFinder(t)
			f.loose = loose
			for _, key := range some {
				b.keep(f, int(key%(1<<positionBits)))
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func looseKeys(t tx) map[string]bool {
	keys := map[string]bool{}
	t.each(tableChunks, "", func(key string, _ []byte) bool {
		keys[key] = true
		return true
	})
	return keys
}

func (b *batch) keep(f *finder, i int) {
	from := len(b.spots)
	if from >= spotsForEach*len(b.ids) {
		return
	}
	b.spots = f.appendSpots(b.spots, b.kind, b.ids[i])
	b.ranges[i] = span{uint32(from), uint32(len(b.spots))}
}

// tell calls f for the chunks from first up to end.
func (b *batch) tell(first, end int, f func(seal.ChunkID, []Place) error) error {
	if err := b.x.view(func(t tx) { b.readPlaces(b.x.newFinder(t), first, end) }); err != nil {
		return fmt.Errorf("look up %d chunks: %w", len(b.ids), err)
	}
	from := 0
	for i, to := range b.ends {
		if err := f(b.ids[first+i], b.places[from:to]); err != nil {
			return err
		}
		from = to
	}
	return nil
}

func (b *batch) readPlaces(f *finder, first, end int) {
	b.places, b.ends = b.places[:0], b.ends[:0]
	var found []candidate
	for i := first; i < end; i++ {
		spots := b.spots[b.ranges[i].from:b.ranges[i].to]
		if len(spots) == 0 {
			spots = f.appendSpots(nil, b.kind, b.ids[i])
		}
		found = f.candidates(found, b.kind, b.ids[i], spots)
		for _, c := range found {
			b.places = append(b.places, c.Place)
		}
		b.ends = append(b.ends, len(b.places))
	}
}
