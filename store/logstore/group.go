package logstore

// This file holds the rule by which appends that are at a node together share a flush.

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/store/logs"
)

// GapWait is the Config.GapWait of a node.
const GapWait = 50 * time.Millisecond

// maxGroup limits the bytes that are joined for one flush.
const maxGroup = 1 << 20

// request is an append that has arrived whole.
type request struct {
	log     logs.Name
	offset  int64
	p       []byte
	gap     int64
	admit   Admit
	flushed chan struct{} // closed under the lane's lock, when another request has made p durable
}

func (r *request) end() int64 { return r.offset + int64(len(r.p)) }

// backlog has the requests that wait for a lane. They leave it only under the lane's lock, so the holder of that
// lock may use their bytes.
type backlog struct {
	mu       sync.Mutex
	requests []*request
}

func (b *backlog) add(r *request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests = append(b.requests, r)
}

// remove reports whether the request was still waiting.
func (b *backlog) remove(r *request) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := slices.Index(b.requests, r)
	if i >= 0 {
		b.requests = slices.Delete(b.requests, i, i+1)
	}
	return i >= 0
}

// following returns the requests that continue first without a gap, in order.
func (b *backlog) following(first *request) (next []*request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	end := first.end()
	continues := func(r *request) bool { return r.log == first.log && r.offset == end && len(r.p) > 0 }
	for {
		i := slices.IndexFunc(b.requests, continues)
		if i < 0 || b.requests[i].end()-first.offset > maxGroup {
			return next
		}
		next = append(next, b.requests[i])
		end = b.requests[i].end()
	}
}

// awaitPredecessor gives the append that r has overtaken some time to arrive. The lock is held before and after.
//
// SPEC: An append that would leave a gap waits up to 50 ms for the missing bytes.
func (l *lane) awaitPredecessor(ctx context.Context, r *request) {
	if r.offset <= l.find(r.log).size {
		return
	}
	l.mu.Unlock()
	defer l.mu.Lock()
	select {
	case <-r.flushed:
	case <-time.After(l.store.config.GapWait):
	case <-ctx.Done():
	}
}

// appendGroup appends a request together with those that continue it. After a failure those are still waiting, and
// each is judged in its own turn. The lock is held.
//
// SPEC: Waiting appends that continue each other share one write and one flush, up to 1 MiB.
func (l *lane) appendGroup(ctx context.Context, first *request) error {
	next := l.backlog.following(first)
	joined := slices.Clip(first.p)
	for _, r := range next {
		joined = append(joined, r.p...)
	}
	err := l.append(ctx, first, joined)
	if err != nil && len(next) > 0 { // there may be room for the first alone
		return l.append(ctx, first, first.p)
	}
	for _, r := range next {
		l.backlog.remove(r)
		close(r.flushed)
	}
	return err
}
