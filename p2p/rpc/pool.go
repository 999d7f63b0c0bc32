package rpc

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// Pool keeps the streams to one peer for one protocol and one greeting. It is safe
// for concurrent use.
type Pool struct {
	dial     func(ctx context.Context) (Stream, error)
	greeting [][]byte
	limits   Limits
	over     *atomic.Bool // the client is closed; nil for a pool of no client
	queues   *Queues
	target   target

	// Guarded by the lock of the queues.
	open, idle int
	closed     bool
}

type idleCall struct {
	pool  *Pool
	call  *Call
	timer *time.Timer
}

// NewPool makes an empty pool with a queue of its own. The greeting, frames and parts whose one answer is a
// frame, goes before the first request on each stream, and in the same write if it
// is short; without a greeting it is nil.
func NewPool(l Limits, greeting [][]byte, open func(ctx context.Context) (Stream, error)) *Pool {
	return &Pool{dial: open, greeting: greeting, limits: l.withDefaults(), queues: new(Queues)}
}

// PoolTo makes an empty pool for a protocol of a node. It shares its queue with all such pools of the opener's host.
func PoolTo(o Opener, node ident.PublicKey, protocol string, l Limits, greeting [][]byte) *Pool {
	p := NewPool(l, greeting, func(ctx context.Context) (Stream, error) { return o.Open(ctx, node, protocol) })
	if shared := queuesOf(o); shared != nil {
		p.queues, p.target = shared, target{node, protocol}
	}
	return p
}

// queuesOf returns the queues of a host, or nil if it keeps none.
func queuesOf(host any) *Queues {
	if h, ok := host.(interface{ Queues() *Queues }); ok {
		return h.Queues()
	}
	return nil
}

// A request that is refused for load is repeated so often, after a pause that doubles.
const (
	busyRetries = 6
	busyPause   = 25 * time.Millisecond
)

func isBusy(err error) bool { return errors.Is(err, ErrBusy) }

// Do runs f on a stream, an idle one or a new one, when it is the request's turn in the queue. F must
// not wait for another request. If the end of ctx comes first, the stream is reset at once and the error is or wraps
// the context's cause. Every request may be repeated: f runs again if an idle stream turns out to be
// closed, if the peer has no room for a stream, and if it is busy while this host has other requests open there.
func (p *Pool) Do(ctx context.Context, f func(c *Call) error) error {
	pace.Of(ctx).Dial()
	var refused error // of the last try; the queue does not excuse a peer that has seen the request
	for try := 0; ; try++ {
		t, err := p.enter(ctx, try > 0)
		if err != nil && refused != nil {
			return errors.Join(context.Cause(ctx), refused)
		}
		if err != nil {
			return err
		}
		err = t.do(ctx, f)
		if refused != nil && ctx.Err() != nil && errors.Is(err, context.Cause(ctx)) {
			t.leave(err)
			return errors.Join(err, refused)
		}
		var refusal *Refusal
		noStream := isBusy(err) && !errors.As(err, &refusal)
		if noStream {
			p.closeIdle(func(*idleCall) bool { return true })
		}
		if ownLoad := t.leave(err); !ownLoad && !noStream || try == busyRetries {
			return err
		}
		if refused = err; try == 0 {
			t.repeat(1)
			defer t.repeat(-1)
		}
		select {
		case <-time.After(busyPause << try):
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

func (t *ticket) do(ctx context.Context, f func(c *Call) error) error {
	c, err := t.take()
	if err != nil {
		return err
	}
	if c != nil {
		stale, err := t.run(ctx, c, f)
		if !stale || ctx.Err() != nil {
			return err
		}
	}
	t.pool.closeIdle(func(*idleCall) bool { return t.queue.open+len(t.queue.idle) > t.most() })
	s, err := t.pool.dial(ctx)
	if err != nil {
		return err
	}
	_, err = t.run(ctx, newCall(s, t.pool.limits, t.pool.greeting, &t.queue.progress), f)
	return err
}

// run runs f on a stream, and then ends the stream or puts it aside: nobody looks at
// the call after that. Stale says that the stream was closed by the peer before.
func (t *ticket) run(ctx context.Context, c *Call, f func(c *Call) error) (stale bool, err error) {
	stop := context.AfterFunc(ctx, c.stream.Reset)
	if timed, ok := c.stream.(pace.Timed); ok {
		timed.Trips().Heed(ctx)
	}
	c.out.meter = pace.Of(ctx)
	c.out.meter.Open(c.stream)
	err = f(c)
	stale = err != nil && c.stale(err)
	if !stop() {
		c.stream.Reset()
		t.lingers = abandonedFor
		if err != nil {
			err = context.Cause(ctx)
		}
		return stale, err
	}
	if c.settled {
		t.lingers = answeredFor
	}
	if !c.settled || superseded(c.stream) || !t.keep(c) {
		c.stream.Reset()
	}
	return stale, err
}

// take returns the pool's idle stream that was used last, or nil.
func (t *ticket) take() (*Call, error) {
	p, q := t.pool, t.queue
	p.queues.mu.Lock()
	defer p.queues.mu.Unlock()
	if p.isClosed() {
		return nil, ErrClosed
	}
	for i, idle := range slices.Backward(q.idle) {
		if idle.pool == p {
			return q.removeIdle(i), nil
		}
	}
	return nil, nil
}

// removeIdle takes an idle stream out of the queue. The lock is held.
func (q *peerQueue) removeIdle(i int) *Call {
	idle := q.idle[i]
	idle.timer.Stop()
	idle.pool.idle--
	q.idle = slices.Delete(q.idle, i, i+1)
	return idle.call
}

// isClosed is for a caller that holds the lock.
func (p *Pool) isClosed() bool { return p.closed || p.over != nil && p.over.Load() }

// superseder is a stream that knows when a new one would take a better connection, as after a relayed
// connection has been replaced by a direct one.
type superseder interface{ Superseded() bool }

func superseded(s Stream) bool {
	known, ok := s.(superseder)
	return ok && known.Superseded()
}

// Idle streams beyond a few are left over from a burst. A server has too few for all its clients to keep them long.
const (
	fewIdle   = 4
	burstKeep = 5 * time.Second
)

// keep puts a settled stream aside for a while, and reports whether there was room for it.
func (t *ticket) keep(c *Call) bool {
	p := t.pool
	p.queues.mu.Lock()
	defer p.queues.mu.Unlock()
	if p.isClosed() || p.idle >= p.limits.Spare {
		return false
	}
	keep := p.limits.Keep
	if p.idle >= fewIdle {
		keep = min(keep, burstKeep)
	}
	kept := &idleCall{pool: p, call: c}
	kept.timer = time.AfterFunc(keep, func() { p.closeIdle(func(i *idleCall) bool { return i == kept }) })
	t.queue.idle = append(t.queue.idle, kept)
	p.idle++
	return true
}

// CloseIdle ends those idle streams to a node, of any protocol, that are unwanted.
func (qs *Queues) CloseIdle(node ident.PublicKey, unwanted func(Stream) bool) {
	qs.mu.Lock()
	all := slices.DeleteFunc(slices.Collect(maps.Keys(qs.to)), func(t target) bool { return t.node != node })
	qs.mu.Unlock()
	for _, t := range all {
		qs.closeIdle(t, func(i *idleCall) bool { return unwanted(i.call.stream) })
	}
}

func (p *Pool) closeIdle(unwanted func(*idleCall) bool) { p.queues.closeIdle(p.target, unwanted) }

// closeIdle ends the idle streams of one queue that are unwanted, asked under the lock from the oldest on.
// A reset can wait for a peer that reads nothing, so it is sent without the lock.
func (qs *Queues) closeIdle(t target, unwanted func(*idleCall) bool) {
	var gone []*Call
	qs.mu.Lock()
	for q, i := qs.to[t], 0; q != nil && i < len(q.idle); {
		if unwanted(q.idle[i]) {
			gone = append(gone, q.removeIdle(i))
		} else {
			i++
		}
	}
	qs.mu.Unlock()
	for _, c := range gone {
		c.stream.Reset()
	}
}

// Close ends the idle streams and refuses new requests with ErrClosed. Requests
// under way go on; their streams are not kept.
func (p *Pool) Close() {
	p.queues.mu.Lock()
	p.closed = true
	p.queues.mu.Unlock()
	p.closeIdle(func(i *idleCall) bool { return i.pool == p })
}
