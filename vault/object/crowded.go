package object

import "holdfast/internal/ident"

// This file holds the rule for a cache that has room for fewer segments than a restore reads at once. Segments that
// are in use stay, and the others are read in ranges meanwhile. Otherwise each would be fetched again and again.

// recentTicks is for how many uses of a cache an entry counts as being read.
const recentTicks = 64

// guardSmallCache puts that rule in force. The local copy of a segment with directories cannot be read in ranges,
// so it gets room beside the full segments.
func (r *Reader) guardSmallCache() {
	r.cache.wanted = r.plan.expects
	if r.cfg.Kept != nil {
		r.cache.room += bufferFor(keptLimit)
	}
}

// isInUse reports whether an entry was used lately or fetched ahead, and more of it is expected. The lock is held.
func (c *cache) isInUse(e *entry) bool {
	isFresh := e.ahead || c.tick-e.used < recentTicks
	return c.wanted != nil && isFresh && c.wanted(e.segment)
}

// isCrowded reports whether only entries that are in use could make room for so many bytes.
func (c *cache) isCrowded(size int64) bool {
	if c.wanted == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tick++ // so that entries grow old while only ranges are read
	return !c.fitsBesideThoseInUse(size)
}

// fitsBesideThoseInUse needs the lock.
func (c *cache) fitsBesideThoseInUse(size int64) bool {
	needed := bufferFor(size)
	for _, e := range c.entries {
		if c.isInUse(e) {
			needed += int64(len(e.buffer))
		}
	}
	return needed <= c.room
}

// goesBefore reports whether an entry gives up its room sooner than another. The lock is held.
func (c *cache) goesBefore(e, other *entry) bool {
	if inUse := c.isInUse(e); inUse != c.isInUse(other) {
		return !inUse
	}
	return e.used < other.used
}

// mayFetchWhole decides on a segment that is not in the cache, for a chunk of that stored length. The caller itself
// wants local bytes of the segment.
func (r *Reader) mayFetchWhole(t *target, stored, local int64) bool {
	if !r.wholly(t, local) {
		return false
	}
	if !r.cacheOf(t).isCrowded(t.padded()) {
		return true
	}
	r.plan.crowdedOut(t.segment, t.size(), stored)
	return false
}

// expects reports whether chunks of a segment are still going to be read.
func (p *plan) expects(segment ident.CID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.wants[segment]
	return w != nil && w.bytes > 0
}

// crowdedOut counts a chunk that is read as a range for lack of room. Once such chunks are a good part of their
// segment, the rest is read in ranges too.
func (p *plan) crowdedOut(segment ident.CID, size, stored int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	w := p.want(segment)
	w.crowded += stored
	w.ranges = w.ranges || w.crowded >= size/wholeShare
}
