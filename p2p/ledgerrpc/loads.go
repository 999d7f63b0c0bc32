package ledgerrpc

import (
	"context"
	"sync"
)

// This file holds the rule of who waits for the store. An answer's length, and so the memory that it takes,
// is not known before it is read, so only few are read at once.
//
// SPEC: A member reads four answers from its ledgers at once, and three for one subnet

const (
	loads      = 4
	loadsOfOne = loads - 1
)

// loader gives out the turns. A subnet waits behind its own requests before it joins the queue of all.
type loader struct {
	all chan struct{}

	mu   sync.Mutex
	from map[string]*queue
}

// queue is the turns of one subnet.
type queue struct {
	turns chan struct{}
	users int // that have or want one; guarded by loader.mu
}

func newLoader() *loader {
	return &loader{all: make(chan struct{}, loads), from: map[string]*queue{}}
}

// run calls f when it is the turn of a subnet.
func (l *loader) run(ctx context.Context, source string, f func() ([][]byte, error)) ([][]byte, error) {
	own := l.count(source, 1)
	defer l.count(source, -1)
	for _, turns := range []chan struct{}{own.turns, l.all} {
		select {
		case turns <- struct{}{}:
			defer func() { <-turns }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return f()
}

// count changes the number of a queue's users, and returns the queue.
func (l *loader) count(source string, n int) *queue {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.from[source]
	if q == nil {
		q = &queue{turns: make(chan struct{}, loadsOfOne)}
		l.from[source] = q
	}
	if q.users += n; q.users == 0 {
		delete(l.from, source)
	}
	return q
}
