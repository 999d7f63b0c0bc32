package rpc

import (
	"cmp"
	"context"
	"sync"
)

// Turns lets each subnet do so many things at once. A subnet waits behind its own requests only.
type Turns struct {
	each int

	mu   sync.Mutex
	from map[string]*queue
}

// queue is the turns of one subnet.
type queue struct {
	turns chan struct{}
	users int // that have or want one; guarded by Turns.mu
}

// NewTurns makes so many turns for each subnet.
func NewTurns(each int) *Turns { return &Turns{each: each, from: map[string]*queue{}} }

// Take waits for a turn of the subnet that a request comes from, or of its peer where subnets are not
// counted. Done gives it back, and is called once.
func (t *Turns) Take(ctx context.Context, x *Exchange) (done func(), err error) {
	source := cmp.Or(x.source, x.Peer().String())
	own := t.count(source, 1)
	select {
	case own.turns <- struct{}{}:
		return func() {
			<-own.turns
			t.count(source, -1)
		}, nil
	case <-ctx.Done():
		t.count(source, -1)
		return nil, ctx.Err()
	}
}

// count changes the number of a queue's users, and returns the queue.
func (t *Turns) count(source string, n int) *queue {
	t.mu.Lock()
	defer t.mu.Unlock()
	q := t.from[source]
	if q == nil {
		q = &queue{turns: make(chan struct{}, t.each)}
		t.from[source] = q
	}
	if q.users += n; q.users == 0 {
		delete(t.from, source)
	}
	return q
}

// Work waits for a turn, which the request keeps until its answer begins: a slow line holds none.
func (x *Exchange) Work(ctx context.Context, t *Turns) (err error) {
	x.endWork()
	x.turns = t
	x.working, err = t.Take(ctx, x)
	return err
}

type exchangeKey struct{}

// Aside runs f, which waits for other nodes, without the turn of the request that ctx belongs to, if it has
// one: a silent node must not stop the whole subnet, nor two nodes wait for each other's turns. Only the
// goroutine that serves the request may call it. The error is that of ctx, if it ends before the next turn.
func Aside(ctx context.Context, f func()) error {
	x, _ := ctx.Value(exchangeKey{}).(*Exchange)
	if x == nil || x.working == nil {
		f()
		return nil
	}
	x.endWork()
	f()
	return x.Work(ctx, x.turns)
}

// endWork gives the request's turn back, if it has one.
func (x *Exchange) endWork() {
	if x.working != nil {
		x.working()
		x.working = nil
	}
}
