package rpc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// This file holds the one rule of how much a program asks of a peer at once.
//
// SPEC: A program has at most 30 streams of one protocol open at a peer, for all its vaults together, and its other requests wait.
const (
	streamsAtPeer    = 30 // a server takes 32 requests
	backgroundAtPeer = 8

	// A server may still count a request for so long after its answer, and after its stream was reset.
	answeredFor  = 50 * time.Millisecond
	abandonedFor = 2 * time.Second
)

// Queues holds the requests of one host, for each peer and protocol. The zero value is ready for use.
type Queues struct {
	mu   sync.Mutex // also guards each queue, and the counts of its pools
	to   map[target]*peerQueue
	tidy int // number of queues at which the unused ones are forgotten
}

type target struct {
	node     ident.PublicKey
	protocol string
}

// peerQueue is what one host has open at one peer, and what waits for that.
type peerQueue struct {
	progress atomic.Int64 // grows whenever the peer answers, or takes a stride

	window     float64 // how many requests may be open; smaller after a refusal for load
	open       int
	background int       // of the open ones
	repeating  int       // requests that were refused and are not over; the window does not grow meanwhile
	counted    time.Time // until when the peer may count requests that have ended
	waiting    []*ticket
	idle       []*idleCall // the oldest first
}

// ticket is one request's place in a queue.
type ticket struct {
	pool       *Pool
	queue      *peerQueue
	background bool
	admitted   chan struct{}
	crowded    bool          // other requests of this host were open when it was admitted
	lingers    time.Duration // how long the peer may count it after its end
}

// of returns a queue. The lock is held.
func (qs *Queues) of(t target) *peerQueue {
	if qs.to[t] != nil {
		return qs.to[t]
	}
	if len(qs.to) >= qs.tidy {
		maps.DeleteFunc(qs.to, func(_ target, q *peerQueue) bool {
			return q.isQuiet() && len(q.idle) == 0 && time.Now().After(q.counted)
		})
		qs.tidy = 2*len(qs.to) + 64
	}
	if qs.to == nil {
		qs.to = map[target]*peerQueue{}
	}
	qs.to[t] = &peerQueue{window: streamsAtPeer}
	return qs.to[t]
}

func (q *peerQueue) isQuiet() bool { return q.open+q.repeating+len(q.waiting) == 0 }

// repeat counts requests that are being repeated.
func (t *ticket) repeat(n int) {
	t.pool.queues.mu.Lock()
	defer t.pool.queues.mu.Unlock()
	t.queue.repeating += n
}

// enter waits until a request may be sent. One that was refused before goes first. The caller calls leave.
func (p *Pool) enter(ctx context.Context, refused bool) (*ticket, error) {
	t := &ticket{pool: p, background: p.limits.Background && ctx.Value(exchangeKey{}) == nil, admitted: make(chan struct{})}
	p.queues.mu.Lock()
	q := p.queues.of(p.target)
	at := len(q.waiting)
	if refused {
		at = 0
	}
	t.queue, q.waiting = q, slices.Insert(q.waiting, at, t)
	q.admit()
	waits := slices.Contains(q.waiting[min(at, len(q.waiting)):], t)
	p.queues.mu.Unlock()
	if !waits {
		return t, nil
	}
	defer pace.Of(ctx).Queue(q.progress.Load)()
	err := t.wait(ctx)
	if err != nil {
		t.leave(err)
	}
	return t, err
}

// wait returns when the ticket is admitted. After half of its time, background work takes any free stream, so that a
// peer cannot keep audits away by answering other requests slowly. If there is none and the peer is serving, it gives
// up: a request that is sent later would leave the peer too little, and its failure would count against it.
func (t *ticket) wait(ctx context.Context) error {
	before := t.queue.progress.Load()
	var half <-chan time.Time
	if end, ok := ctx.Deadline(); ok && t.background {
		half = time.After(time.Until(end) / 2)
	}
	for {
		select {
		case <-t.admitted:
			return nil
		case <-half:
			if t.overtake() {
				return nil
			}
			if t.queue.progress.Load() != before {
				return fmt.Errorf("%w (%w)", ErrQueued, context.DeadlineExceeded)
			}
		case <-ctx.Done():
			if ctx.Err() == context.DeadlineExceeded && t.queue.progress.Load() != before {
				return fmt.Errorf("%w (%w)", ErrQueued, context.Cause(ctx))
			}
			return context.Cause(ctx)
		}
	}
}

// overtake admits a waiting request if the peer has any stream left, and reports whether it is admitted now.
func (t *ticket) overtake() bool {
	t.pool.queues.mu.Lock()
	defer t.pool.queues.mu.Unlock()
	q := t.queue
	i := slices.Index(q.waiting, t)
	if i >= 0 && q.open >= streamsAtPeer {
		return false
	}
	if i >= 0 {
		q.start(i)
	}
	return true
}

// start admits the i-th waiting request. The lock is held.
func (q *peerQueue) start(i int) {
	t := q.waiting[i]
	q.waiting = slices.Delete(q.waiting, i, i+1)
	t.crowded = q.open > 0
	t.count(1)
	close(t.admitted)
}

// admit lets waiting requests go, in their order, as far as the limits allow. The lock is held.
func (q *peerQueue) admit() {
	for i := 0; i < len(q.waiting) && q.open < int(q.window); {
		t := q.waiting[i]
		if t.pool.open >= t.pool.limits.Streams || t.background && q.background >= backgroundAtPeer {
			i++
			continue
		}
		q.start(i)
	}
}

func (t *ticket) count(n int) {
	t.queue.open += n
	t.pool.open += n
	if t.background {
		t.queue.background += n
	}
}

// leave gives the place back, and reports whether err is a refusal for load that this host may have caused.
// The queue then sends no more at once than the peer has just taken, and one more after each as many successes.
func (t *ticket) leave(err error) (ownLoad bool) {
	t.pool.queues.mu.Lock()
	defer t.pool.queues.mu.Unlock()
	q := t.queue
	if i := slices.Index(q.waiting, t); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
		return false
	}
	t.count(-1)
	ownLoad = isBusy(err) && (t.crowded || q.open > 0 || time.Now().Before(q.counted))
	if t.lingers > time.Until(q.counted) {
		q.counted = time.Now().Add(t.lingers)
	}
	switch {
	case ownLoad:
		q.window = max(1, min(q.window, float64(q.open)))
	case q.isQuiet():
		q.window = streamsAtPeer
	case err == nil && q.repeating == 0:
		q.window = min(q.window+1/q.window, streamsAtPeer)
	}
	q.admit()
	return ownLoad
}

// most is how many streams, idle ones included, may be open when this request opens one.
func (t *ticket) most() int {
	if t.background {
		return backgroundAtPeer
	}
	return streamsAtPeer
}
