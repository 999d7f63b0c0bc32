package object

import (
	"context"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/system/memory"
)

// This file fetches the index parts of medium metadata segments ahead. A database in pieces makes one each night, with
// its long list of chunks, and a snapshot needs dozens of their index parts. Each would take two round trips in its turn.
// A segment's tail is all that follows its part A.

const (
	mediumMeta  = 4 << 20 // the longest segment whose tail is fetched ahead
	longestTail = smallSegment
	mostTails   = 128
	tailsAtOnce = 16
)

// tails are those that were asked for and not read yet.
type tails struct {
	mu    sync.Mutex
	all   map[ident.CID]*tail
	bytes int64
	turns chan struct{}
}

type tail struct {
	ready chan struct{}
	bytes []byte // nil if it was not fetched
}

// add returns nil if the tail was asked for already, or too many are.
func (ts *tails) add(segment ident.CID) *tail {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.all == nil {
		ts.all, ts.turns = map[ident.CID]*tail{}, make(chan struct{}, tailsAtOnce)
	}
	if ts.all[segment] != nil || len(ts.all) >= mostTails {
		return nil
	}
	ts.all[segment] = &tail{ready: make(chan struct{})}
	return ts.all[segment]
}

// reserve reports whether there is room for so many more bytes. A negative number gives room back.
func (ts *tails) reserve(n int64) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if n > longestTail || ts.bytes+n > memory.Pick[int64](2<<20, 4<<20, 12<<20) {
		return false
	}
	ts.bytes += n
	return true
}

// take waits for a segment's tail, and forgets it. It returns nil if there is none.
func (ts *tails) take(ctx context.Context, segment ident.CID) []byte {
	ts.mu.Lock()
	t := ts.all[segment]
	delete(ts.all, segment)
	ts.mu.Unlock()
	if t == nil {
		return nil
	}
	select {
	case <-t.ready:
		ts.reserve(-int64(len(t.bytes)))
		return t.bytes
	case <-ctx.Done():
		return nil
	}
}

// tailAhead has a metadata segment's tail fetched, if that is short.
func (r *Reader) tailAhead(t *target) {
	if t.size() > mediumMeta || t.ByRanges || r.cfg.Guesses || r.isKept(t) {
		return
	}
	to := r.tails.add(t.segment)
	if to == nil {
		return
	}
	started := r.spawn(func() {
		defer close(to.ready)
		r.tails.turns <- struct{}{}
		defer func() { <-r.tails.turns }()
		to.bytes = r.fetchTail(t)
	})
	if !started {
		close(to.ready)
	}
}

// fetchTail returns nil after an error, which the reader of the index part meets again if it lasts.
func (r *Reader) fetchTail(t *target) (tail []byte) {
	ctx, leave, err := r.enter(context.Background())
	if err != nil {
		return nil
	}
	defer leave()
	err = withParts(t, r.rangesBefore(ctx, t, nil), func(read readAt, p Parts) error {
		if !r.tails.reserve(t.size() - p.A) {
			return nil
		}
		tail = make([]byte, t.size()-p.A)
		return read(p.A, tail)
	})
	if err != nil {
		r.tails.reserve(-int64(len(tail)))
		return nil
	}
	return tail
}

// rangesBefore reads a segment in ranges, but for its tail, which may be nil.
func (r *Reader) rangesBefore(ctx context.Context, t *target, tail []byte) readAt {
	from := t.size() - int64(len(tail))
	return func(off int64, p []byte) error {
		if off < from || tail == nil {
			return r.readRange(ctx, t, off, p)
		}
		copy(p, tail[off-from:])
		return nil
	}
}
