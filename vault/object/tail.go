package object

import (
	"context"
	"errors"
)

// This file fetches the index parts of medium metadata segments ahead. A database in pieces makes one each night, with
// its long list of chunks, and a snapshot needs dozens of their index parts. Each would take two round trips in its turn.

// mediumMeta is the longest metadata segment whose tail is fetched ahead. The tail is all that follows part A.
const mediumMeta = 4 << 20

var errLongTail = errors.New("the index part is too long to be fetched ahead")

func tailOf(t *target) entryName { return entryName{segment: t.segment, tail: true} }

// tailAhead has a metadata segment's tail fetched into the cache of short segments, if it is short.
func (r *Reader) tailAhead(t *target) {
	if t.size() <= mediumMeta && !t.ByRanges && !r.cfg.Guesses && !r.isKept(t) {
		r.short.enqueue(r.tailRequest(t))
	}
}

func (r *Reader) tailRequest(t *target) request {
	fetch := func(ctx context.Context, buffer []byte) (tail []byte, err error) {
		read := func(off int64, p []byte) error { return r.readRange(ctx, t, off, p) }
		err = withParts(t, read, func(_ readAt, p Parts) error {
			if t.size()-p.A > int64(len(buffer)) {
				return errLongTail
			}
			tail = buffer[:t.size()-p.A]
			return read(p.A, tail)
		})
		return tail, err
	}
	return request{entryName: tailOf(t), size: smallSegment, fetch: fetch}
}

// withTail is withMeta for a segment whose tail was fetched ahead. It reports whether it has called f.
func (r *Reader) withTail(ctx context.Context, t *target, f func(readAt, Parts) error) (called bool, _ error) {
	if !r.short.has(tailOf(t)) {
		return false, nil
	}
	e, release, err := r.short.acquire(ctx, r.tailRequest(t))
	if err != nil {
		return false, nil //nolint:nilerr // the caller reads ranges, and meets the error again if it lasts
	}
	defer release()
	from := t.size() - int64(len(e.sealed))
	read := func(off int64, p []byte) error {
		if off < from {
			return r.readRange(ctx, t, off, p)
		}
		copy(p, e.sealed[off-from:])
		return nil
	}
	return true, withParts(t, read, f)
}
