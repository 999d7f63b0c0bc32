package index

import (
	"bytes"
	"encoding/binary"

	"holdfast/internal/ident"
	budget "holdfast/internal/system/memory"
	"holdfast/seal"
)

// OwnChunks is OwnAll for most data chunks of a lane. It keeps 16 bytes of each in memory, which it reads in one sweep
// over the index: a look-up verifies a whole block for one chunk. It is safe for concurrent use.
//
// The invariant is that a place from memory is the one that Own gave at the sweep, and is still reusable.
// The index decides on every other chunk.
type OwnChunks struct {
	x    *Index
	lane ident.PublicKey

	starts []uint32   // where each bucket begins in chunks, and where the last one ends
	chunks []ownChunk // in the order of their IDs
	places []Place    // one for each claim

	isWhole   bool  // the sweep has reached the last data chunk
	additions int64 // of the index, at the sweep
}

// ownChunk has 112 bits of an ID, together with its bucket. IDs are keyed hashes, so no two of a vault share these.
type ownChunk struct {
	id    [12]byte
	place uint32
}

const (
	buckets     = 1 << 16
	bucketBytes = 2 // the start of an ID

	// sweptForLookUp is about how many rows a sweep reads in the time of one look-up.
	sweptForLookUp = 16
)

func bucketOf(id []byte) int { return int(binary.BigEndian.Uint16(id)) }

// OwnChunks prepares about so many look-ups. It makes the sweep only if that is quicker than they would be. Of a lane
// whose chunks do not fit into the memory budget, it keeps those with the lowest IDs.
func (x *Index) OwnChunks(lane ident.PublicKey, lookUps int64) *OwnChunks {
	return x.ownChunks(lane, lookUps, budget.Pick(1<<18, 5<<18, 1<<21))
}

func (x *Index) ownChunks(lane ident.PublicKey, lookUps int64, most int) *OwnChunks {
	x.adding.Lock()
	defer x.adding.Unlock()
	s := sweep{OwnChunks: &OwnChunks{x: x, lane: lane, additions: x.recalled.additions.Load()}, numbers: map[uint64]int{}}
	if src, count, err := x.allRows(); err == nil && lookUps > int64(count/sweptForLookUp) {
		s.chunks = make([]ownChunk, 0, min(count, most))
		s.read(src, most)
	}
	return s.OwnChunks
}

// allRows returns the rows of the whole index, and about how many they are. The caller holds x.adding.
func (x *Index) allRows() (all rows, count int, err error) {
	var sources []rows
	err = x.view(func(t tx) {
		count = getLoose(t)
		for _, r := range getRuns(t) {
			sources = append(sources, &runRows{x: x, run: r})
			count += int(r.rows)
		}
	})
	if err != nil {
		return nil, 0, err
	}
	all, err = newMerged(append(sources, &looseRows{x: x})...)
	return all, count, err
}

// Find returns the place of each data chunk, or nil. A place may lack its Row, and must not be changed.
func (o *OwnChunks) Find(ids []seal.ChunkID) []*Place {
	places := make([]*Place, len(ids))
	for i := range ids { // in a loop this short, the processor waits for the memory of several at once
		places[i] = o.kept(&ids[i])
	}
	var others []seal.ChunkID
	for i, p := range places {
		if p == nil || !o.x.reusable(candidate{Place: *p, entry: p.Entry}) {
			places[i], others = nil, append(others, ids[i])
		}
	}
	if len(others) == 0 {
		return places
	}
	found := o.x.OwnAll(seal.KindData, others, o.lane)
	for i, p := range places {
		if p != nil {
			continue
		}
		if found[0].Segment.Defined() {
			places[i] = &found[0]
		}
		found = found[1:]
	}
	return places
}

// kept returns the place that the sweep has found for a chunk, or nil.
func (o *OwnChunks) kept(id *seal.ChunkID) *Place {
	bucket, rest := bucketOf(id[:]), [12]byte(id[bucketBytes:])
	if bucket+1 >= len(o.starts) {
		return nil
	}
	for _, c := range o.chunks[o.starts[bucket]:o.starts[bucket+1]] {
		if c.id == rest {
			return &o.places[c.place]
		}
	}
	return nil
}

// sweep fills OwnChunks.
type sweep struct {
	*OwnChunks
	numbers map[uint64]int // of claims in places; -1 for one that Own passes over

	key    [keySize]byte // of the chunk in hand
	claims []uint64      // of its rows, the oldest first
}

// read takes in whole buckets, until the rows end or fail, or so many chunks are kept.
func (s *sweep) read(src rows, most int) {
	for {
		row, err := src.next()
		if err != nil {
			return
		}
		if row == nil || !bytes.Equal(row[:keySize], s.key[:]) {
			s.keepChunk()
		}
		if len(s.chunks) >= most {
			return
		}
		if row == nil || seal.Kind(row[0]) != seal.KindData { // data comes first
			s.beginBucket(buckets)
			s.isWhole = true
			return
		}
		s.beginBucket(bucketOf(row[1:]))
		s.key, s.claims = [keySize]byte(row), append(s.claims, binary.LittleEndian.Uint64(row[keySize:]))
	}
}

// beginBucket ends all buckets before it.
func (s *sweep) beginBucket(bucket int) {
	for len(s.starts) <= bucket {
		s.starts = append(s.starts, uint32(len(s.chunks)))
	}
}

// keepChunk keeps the place that Own would take for the chunk in hand, if that is among its MaxPlaces newest.
func (s *sweep) keepChunk() {
	claims := s.claims
	s.claims = s.claims[:0]
	for i := len(claims) - 1; i >= max(0, len(claims)-MaxPlaces); i-- {
		if place := s.placeOf(claims[i]); place >= 0 {
			s.chunks = append(s.chunks, ownChunk{[12]byte(s.key[1+bucketBytes:]), uint32(place)})
			return
		}
	}
}

// placeOf returns the number of a claim in places, or -1.
func (s *sweep) placeOf(claim uint64) int {
	if number, ok := s.numbers[claim]; ok {
		return number
	}
	var f frame
	_ = s.x.view(func(t tx) { f = readFrame(t, claim) }) // a failing index knows nothing
	claimed := Place{Segment: f.segment, Lane: f.lane, Header: f.header, Sealed: f.sealed}
	place, ok := s.x.own([]candidate{{Place: claimed, entry: f.entry}}, s.lane)
	s.numbers[claim] = -1
	if ok && f.valid {
		s.numbers[claim] = len(s.places)
		s.places = append(s.places, place)
	}
	return s.numbers[claim]
}
