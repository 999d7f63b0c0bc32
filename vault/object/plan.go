package object

import (
	"maps"
	"sync"

	"holdfast/internal/ident"
)

const (
	// wholeShare: a segment is fetched whole if a wholeShare-th part of it, or
	// more, is wanted; or has been paid for in ranges.
	wholeShare = 4
	// smallSegment is what is always fetched whole: two round trips cost more.
	smallSegment = 512 << 10
	// rangeCost is what a ranged read costs besides its bytes.
	rangeCost = 128 << 10
)

// plan knows how much of each segment is going to be read. What it does not know it
// learns from what is read.
type plan struct {
	mu       sync.Mutex
	wants    map[ident.CID]*want
	expected int // of wants, when the others were last forgotten
}

type want struct {
	bytes     int64 // stored bytes of chunks that are expected and were not read yet
	rent      int64 // what was read in ranges, and rangeCost for each
	crowded   int64 // stored bytes of chunks that were read in ranges for lack of room
	ranges    bool  // never again whole
	announced bool  // its fetch was queued for these bytes
}

// maxUnplanned bounds what is remembered of segments of which nothing is expected.
const maxUnplanned = 1 << 14

func (p *plan) want(segment ident.CID) *want {
	if p.wants == nil {
		p.wants = map[ident.CID]*want{}
	}
	w := p.wants[segment]
	if w == nil {
		if len(p.wants)-p.expected > maxUnplanned {
			maps.DeleteFunc(p.wants, func(_ ident.CID, w *want) bool { return w.bytes == 0 })
			p.expected = len(p.wants)
		}
		w = &want{}
		p.wants[segment] = w
	}
	return w
}

// expect adds a chunk of that stored length, and reports whether its segment is announced.
func (p *plan) expect(segment ident.CID, stored int64) (announced bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.want(segment)
	w.bytes += stored
	return w.announced
}

func (p *plan) announce(segment ident.CID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.want(segment).announced = true
}

// read takes a chunk out that was read.
func (p *plan) read(segment ident.CID, stored int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.want(segment)
	w.bytes = max(0, w.bytes-stored)
	w.announced = w.announced && w.bytes > 0
}

// wholly reports whether to fetch a segment of that size whole. Besides what is
// expected the caller itself wants local bytes.
func (p *plan) wholly(segment ident.CID, size, local int64) bool {
	if size > wholeLimit {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.want(segment)
	switch {
	case w.ranges:
		return false
	case size <= smallSegment:
		return true
	}
	return max(w.bytes, w.rent, local) >= size/wholeShare
}

// pay counts a ranged read.
func (p *plan) pay(segment ident.CID, n int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.want(segment).rent += n + rangeCost
}

func (p *plan) rangesOnly(segment ident.CID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.want(segment).ranges = true
}
