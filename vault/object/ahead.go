package object

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// This file holds the rule of what is fetched before a reader asks for it: the announced segments, in
// their order, many at once, in at most half of a cache's room. The reader's flow fits them to the line.

const (
	mostFetchesAhead = 80      // enough to keep all streams to the holders busy
	mostQueued       = 1 << 14 // segments beyond it are fetched when they are read
)

// aheadQueue is a cache's account of reading ahead.
type aheadQueue struct {
	order    []entryName
	requests map[entryName]request // of order, those that were not begun since

	fetching int   // fetches under way
	unread   int   // entries that are ahead
	bytes    int64 // their buffers
}

// enqueue has a segment fetched when those before it have been begun and there is room.
func (c *cache) enqueue(q request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[q.entryName]; e != nil {
		c.touch(e)
		return
	}
	if _, queued := c.queue.requests[q.entryName]; queued || len(c.queue.order) >= mostQueued {
		return
	}
	if c.queue.requests == nil {
		c.queue.requests = map[entryName]request{}
	}
	c.queue.order, c.queue.requests[q.entryName] = append(c.queue.order, q.entryName), q
	c.advance()
}

// advance begins as many of the queued fetches as there is room for.
func (c *cache) advance() {
	for ; len(c.queue.order) > 0; c.queue.order = c.queue.order[1:] {
		switch q, queued := c.queue.requests[c.queue.order[0]]; {
		case !queued:
		case q.lapsed != nil && q.lapsed():
			delete(c.queue.requests, q.entryName)
		case !c.beginAhead(q):
			return
		}
	}
}

// prefetch is enqueue for a segment that is of use only if it is begun now. It reports whether there was room.
func (c *cache) prefetch(q request) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries[q.entryName] != nil || c.beginAhead(q)
}

func (c *cache) beginAhead(q request) bool {
	if c.queue.fetching >= mostFetchesAhead || c.queue.bytes+bufferFor(q.size) > c.room/2 {
		return false
	}
	if !c.fitsBesideThoseInUse(q.size) { // take would drop the others in vain
		return false
	}
	buffer := c.take(q.size, false)
	if buffer == nil {
		return false
	}
	e := c.begin(context.Background(), q, buffer, true)
	if e == nil {
		return false
	}
	e.ahead = true
	c.queue.fetching++
	c.queue.unread++
	c.queue.bytes += int64(len(buffer))
	return true
}

// endAhead makes an entry an ordinary one.
func (c *cache) endAhead(e *entry) {
	if e.ahead {
		e.ahead = false
		c.queue.unread--
		c.queue.bytes -= int64(len(e.buffer))
	}
}

// Expect says that a data chunk is going to be read, in about this order. From what
// is expected a reader decides which segments it fetches whole, and fetches them
// ahead. An unknown chunk is no error here.
func (r *Reader) Expect(id seal.ChunkID) {
	places, err := r.cfg.Places(seal.KindData, id)
	if err != nil || len(places) == 0 || r.mayBeReadElsewhere(places) {
		return
	}
	if r.cfg.Rest != nil { // so findMore asks again if these fail
		r.lookedUp.keep(id, places)
	}
	segment := places[0].Segment
	if announced := r.plan.expect(segment, int64(places[0].Row.Stored)); announced || r.hasFetched(segment) {
		return
	}
	if t, err := r.locate(segment); err == nil && r.wholly(t, 0) {
		r.plan.announce(segment)
		q := r.fromHolders(t.early())
		q.lapsed = func() bool { return !r.plan.expects(segment) || !r.wholly(t, 0) }
		r.cacheOf(t).enqueue(q)
	}
}

// wholly is plan.wholly for a segment whose Location leaves the choice.
func (r *Reader) wholly(t *target, local int64) bool {
	return !t.ByRanges && !r.cfg.Spool.Has(t.segment) && r.plan.wholly(t.segment, t.size(), local)
}

// Ahead has a metadata segment fetched whose index part is going to be read soon: a small one whole, and else its tail.
func (r *Reader) Ahead(_ context.Context, segment ident.CID) {
	switch t, err := r.locate(segment); {
	case err != nil:
	case t.size() <= smallSegment:
		r.metaAhead(t)
	default:
		r.tailAhead(t)
	}
}

// fetchAhead fetches a segment if it is going to be read whole, and there is room. It reports whether it does.
func (r *Reader) fetchAhead(segment ident.CID, local int64) bool {
	t, err := r.locate(segment)
	if err != nil || !r.wholly(t, local) {
		return false
	}
	return r.cacheOf(t).prefetch(r.fromHolders(t.early()))
}
