package straggler

import (
	"context"
	"sync"
	"time"

	"holdfast/internal/ident"
)

const (
	looks  = 16 // at the open requests, within one grace
	probes = 4  // of a silent node, within one grace

	// A look that comes later than onTime shows that this machine is starved. Its signs of life are late
	// then too, so the grace grows by a multiple of the delay.
	onTime  = 5 * time.Millisecond
	starved = 10
)

// Round is one question to several nodes at once. A nil Round ends no request. It is safe for concurrent use.
type Round struct {
	watch *Watch
	begun time.Time
	stop  chan struct{}
	group sync.WaitGroup

	mu       sync.Mutex
	open     map[*request]bool
	suffices bool
	took     time.Duration // until the answers sufficed
	lag      time.Duration // the longest delay of a look, beyond onTime
	next     time.Time     // when the next look is due
}

type request struct {
	node          ident.PublicKey
	asked, probed time.Time
	cancel        context.CancelCauseFunc
}

// Begin starts a round. The caller calls End.
func (w *Watch) Begin() *Round {
	if w == nil {
		return nil
	}
	now := time.Now()
	r := &Round{watch: w, begun: now, next: now.Add(w.grace / looks), stop: make(chan struct{}), open: map[*request]bool{}}
	r.group.Go(r.run)
	return r
}

// Ask returns the context for a request to a node, which ends with ErrPassedOver if the node straggles.
// The caller calls done when the request is over.
func (r *Round) Ask(ctx context.Context, node ident.PublicKey) (_ context.Context, done func()) {
	if r == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	q := &request{node: node, asked: time.Now(), cancel: cancel}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[q] = true
	return ctx, func() {
		cancel(nil)
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.open, q)
	}
}

// Suffice says that the verdict needs no further answer. No request is ended before. Further calls do nothing.
func (r *Round) Suffice() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.suffices {
		r.suffices, r.took = true, time.Since(r.begun)
		r.look(time.Now())
	}
}

// End ends the round. Requests that are still open go on.
func (r *Round) End() {
	if r != nil {
		close(r.stop)
		r.group.Wait()
	}
}

func (r *Round) run() {
	pause := r.watch.grace / looks
	for {
		select {
		case <-r.stop:
			return
		case <-time.After(pause):
		}
		r.mu.Lock()
		r.look(time.Now())
		r.next = time.Now().Add(pause)
		r.mu.Unlock()
	}
}

// look probes the silent nodes, and passes the stragglers over. The caller holds the lock.
//
// SPEC: Once the answers suffice for the verdict, a client passes over a node that has shown no sign of life for as long as they took, plus a quarter of a second.
// ... A node gets twice as much more time as its own slowest `hello` of the last two minutes took beyond a quarter of a second.
func (r *Round) look(now time.Time) {
	w := r.watch
	r.lag = max(r.lag, now.Sub(r.next)-onTime)
	allowed := r.took + w.grace + starved*r.lag
	for q := range r.open {
		silence := w.silence(q.node, q.asked, now)
		if min(silence, now.Sub(q.probed)) >= w.grace/probes {
			q.probed = now
			w.signs.Probe(q.node)
		}
		isLate := silence >= allowed+w.Lag(q.node) || w.PassedOver(q.node)
		if r.suffices && isLate {
			w.passOver(q.node, now)
			q.cancel(ErrPassedOver)
			delete(r.open, q)
		}
	}
}
