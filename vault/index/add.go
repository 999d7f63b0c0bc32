package index

import (
	"encoding/binary"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// MaxPlaces is how many places of one chunk are kept for each lane: the newest.
const MaxPlaces = 64

// AddCommit takes in the index part of an entry's commit; meta is the commit's
// metadata segment, which the index part's zero segment row stands for. It does
// nothing if Done says so already. Nothing of a commit is seen by lookups before
// all of it is there: large ones take several transactions, the last of which
// makes the commit visible and sets Done. After a crash in between, the same call
// goes on without leaving anything twice.
func (x *Index) AddCommit(entry ident.CID, lane ident.PublicKey, meta ident.CID, part seal.Index) error {
	err := again(func() error { return x.addCommit(entry, lane, meta, part) })
	if err != nil {
		return fmt.Errorf("add commit of entry %v: %w", entry, err)
	}
	return nil
}

// AddOwn takes in a commit that this device has just made: its segments, the last of
// which is its metadata segment, and its index part; in one transaction if it is
// small.
func (x *Index) AddOwn(entry ident.CID, lane ident.PublicKey, segments []Segment, part seal.Index) error {
	x.made.Store(entry, true)
	meta := segments[len(segments)-1].CID
	err := again(func() error { return x.addCommit(entry, lane, meta, part, segments...) })
	if err != nil {
		return fmt.Errorf("add commit of entry %v: %w", entry, err)
	}
	return nil
}

// addCommit is AddCommit, and adds segments with the first rows.
func (x *Index) addCommit(entry ident.CID, lane ident.PublicKey, meta ident.CID, part seal.Index, segments ...Segment) error {
	for _, c := range part.Chunks {
		if int(c.Segment) >= len(part.Segments) {
			return ErrCommit
		}
	}
	x.adding.Lock()
	defer x.adding.Unlock()
	x.recalled.additions.Add(1)
	long := len(part.Chunks) >= runLeast
	var s progress
	err := x.update(func(t tx) (err error) {
		if err := putSegments(t, entry, segments); err != nil {
			return err
		}
		s, err = begin(t, claims(entry, lane, meta, part.Segments), entry)
		if err != nil || s.done || long {
			return err
		}
		if err := addRows(t, newCommitRows(s.base, part.Chunks)); err != nil {
			return err
		}
		s.done = true
		return putProgress(t, entry, s)
	})
	if err != nil || s.done && long {
		return err
	}
	if !long {
		return x.tidy(false)
	}
	if err := x.tidy(true); err != nil { // what is older stands before it
		return err
	}
	err = x.writeRun(newCommitRows(s.base, part.Chunks), len(part.Chunks), nil, false, func(t tx) error {
		s.done = true
		return putProgress(t, entry, s)
	})
	if err != nil {
		return err
	}
	return x.tidy(false)
}

func claims(entry ident.CID, lane ident.PublicKey, meta ident.CID, rows []seal.IndexSegment) []claim {
	list := make([]claim, len(rows))
	for i, r := range rows {
		list[i] = claim{segment: r.Segment, lane: lane, entry: entry, header: r.Header, sealed: r.Size}
		if !r.Segment.Defined() {
			list[i].segment = meta
		}
	}
	return list
}

// begin returns how far the entry has been taken in, and makes its claims if it
// has not been begun.
func begin(t tx, list []claim, entry ident.CID) (progress, error) {
	s, ok := getProgress(t, entry)
	if ok && (s.done || s.count == uint32(len(list))) {
		return s, nil
	}
	base := t.tags().base(entry)
	for i, c := range list {
		if err := put(t, tableClaims, claimKey(base+uint64(i)), c.encode()); err != nil {
			return s, err
		}
	}
	s = progress{base: base, count: uint32(len(list))}
	return s, putProgress(t, entry, s)
}

// addRows adds a few chunks to tableChunks.
func addRows(t tx, src rows) error {
	count := getLoose(t)
	for {
		row, err := src.next()
		if err != nil {
			return err
		}
		if row == nil {
			return put(t, tableState, keyLoose, binary.LittleEndian.AppendUint64(nil, uint64(count)))
		}
		count++
		if err := addSpot(t, string(row[:keySize]), decodeSpots(row[keySize:])[0]); err != nil {
			return err
		}
	}
}

func getLoose(t tx) int {
	if p, ok := get(t, tableState, keyLoose); ok && len(p) == 8 {
		return int(binary.LittleEndian.Uint64(p))
	}
	return 0
}

func dropLoose(t tx) error {
	if err := t.drop(tableChunks); err != nil {
		return err
	}
	return put(t, tableState, keyLoose, make([]byte, 8))
}

// addSpot adds a spot to a chunk's, at the end. Should the lane have too many, its
// oldest goes.
func addSpot(t tx, key string, s spot) error {
	p, _ := get(t, tableChunks, key)
	list := decodeSpots(p)
	for _, o := range list {
		if o.claim == s.claim && o.offset == s.offset {
			return nil
		}
	}
	if len(list) >= MaxPlaces {
		list = dropOldest(t, list, s.claim)
	}
	return put(t, tableChunks, key, encodeSpots(append(list, s)))
}

// dropOldest removes the oldest spot of the lane that made a claim, if the lane
// has as many as it may have.
func dropOldest(t tx, list []spot, number uint64) []spot {
	lane := laneOf(t, number)
	oldest, count := -1, 0
	for i, s := range list {
		if laneOf(t, s.claim) != lane {
			continue
		}
		if count++; oldest < 0 {
			oldest = i
		}
	}
	if count < MaxPlaces {
		return list
	}
	return append(list[:oldest], list[oldest+1:]...)
}

func laneOf(t tx, number uint64) ident.PublicKey {
	c, _ := getClaim(t, number)
	return c.lane
}

func getClaim(t tx, number uint64) (claim, bool) {
	p, ok := get(t, tableClaims, claimKey(number))
	if !ok {
		return claim{}, false
	}
	return decodeClaim(p)
}
