package rpc

import (
	"context"
	"errors"
	"testing"
)

// Strangers name any number of peers, with long greetings: what is kept of them has an end. A pool with a
// stream stays, and one that is forgotten can be used until the client is closed.
func TestPoolsOfManyPeers(t *testing.T) {
	var all Pools[int]
	errNobody := errors.New("nobody there")
	greeting := [][]byte{make([]byte, 1<<20)}
	get := func(i int) *Pool {
		return all.Get(i, func() *Pool {
			return NewPool(Limits{}, greeting, func(context.Context) (Stream, error) { return nil, errNobody })
		})
	}
	used, forgotten := get(0), get(1)
	used.open++
	if get(1) != forgotten {
		t.Error("another pool for the same peer")
	}
	for i := range 1000 {
		get(i)
		if all.size > 2*poolsSize {
			t.Fatalf("%d bytes are kept after %d peers", all.size, i+1)
		}
	}
	if get(0) != used || get(1) == forgotten {
		t.Error("the pool with a stream is forgotten, or the one without is not")
	}
	ask := func(p *Pool) error { return p.Do(t.Context(), func(*Call) error { return nil }) }
	if err := ask(forgotten); !errors.Is(err, errNobody) {
		t.Error("before the client is closed:", err)
	}
	all.Close()
	for _, p := range []*Pool{forgotten, used, get(2000)} {
		if err := ask(p); !errors.Is(err, ErrClosed) {
			t.Error("after that:", err)
		}
	}
}
