package object

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
)

// This file holds the rule of which segments a spool takes, and when it gives its room back. A restore may write to
// the same disk, and always comes first.

// MostSpoolBuffered is how many bytes a restore may have taken that are not in its files yet. A drill stops when they no longer fit.
const MostSpoolBuffered = 48 << 20

const (
	idleRoom = 1 << 30
	// headroom is what a spool leaves free besides the reserve of all scratch files. A drill must still have its room after
	// a restore has written all that was read until the next look, so the spool always yields first.
	headroom = 2*MostSpoolBuffered + readAhead + lookEvery
	// readAhead is about how much a reader has read that a restore has not taken yet.
	readAhead = 32 << 20
	// lookEvery is after how many restored bytes the free room is measured again.
	lookEvery = 4 << 20
	// mostRents bounds what is remembered of segments that are not in the spool.
	mostRents = 1 << 14
)

// SpoolWant is what a reader is going to read of one segment.
type SpoolWant struct {
	Segment ident.CID
	Size    int64
	Cost    int64 // of reading that in ranges
	Worth   int64 // the cost at which it is better fetched whole; the costs of earlier reads count too
}

// Claim keeps the wanted segments in the spool until release is called. It returns the copies that the caller must fill.
func (s *Spool) Claim(wants []SpoolWant) (empty []*SpooledCopy, release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick++
	var claimed []*SpooledCopy
	claim := func(c *SpooledCopy) { c.claims, c.used, claimed = c.claims+1, s.tick, append(claimed, c) }
	for _, w := range wants {
		if c := s.copies[w.Segment]; c != nil {
			claim(c)
		}
	}
	for _, w := range wants {
		if s.copies[w.Segment] != nil || s.pay(w) < w.Worth || !s.makeRoom(w.Size) {
			continue
		}
		if c := s.create(w); c != nil {
			claim(c)
			empty = append(empty, c)
		}
	}
	return empty, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, c := range claimed {
			c.claims--
		}
	}
}

// pay returns what a segment has cost so far.
func (s *Spool) pay(w SpoolWant) int64 {
	if len(s.rent) >= mostRents {
		clear(s.rent)
	}
	s.rent[w.Segment] += w.Cost
	return s.rent[w.Segment]
}

// makeRoom drops the unclaimed copies that were used longest ago while there are too many, and reports whether another fits.
func (s *Spool) makeRoom(size int64) bool {
	if s.refuses {
		return false
	}
	var idle []*SpooledCopy
	var idleBytes, unwritten int64
	for _, c := range s.copies {
		switch {
		case !c.written:
			unwritten += c.size
		case c.claims == 0:
			idle, idleBytes = append(idle, c), idleBytes+c.size
		}
	}
	slices.SortFunc(idle, func(a, b *SpooledCopy) int { return cmp.Compare(a.used, b.used) })
	for _, c := range idle {
		if len(s.copies) < s.most && idleBytes <= s.idleRoom {
			break
		}
		s.drop(c)
		idleBytes -= c.size
	}
	return len(s.copies) < s.most && s.allow(s.dir, unwritten+size+headroom) == nil
}

// Passed is told of the bytes that a reader hands out, which a restore then writes.
//
// SPEC: The temporary files are removed when their disk is nearly full.
func (s *Spool) Passed(n int) {
	if s == nil {
		return
	}
	if all := s.passed.Add(int64(n)); all/lookEvery == (all-int64(n))/lookEvery {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.copies) > 0 && s.allow(s.dir, headroom) != nil {
		s.dropAll()
	}
}
