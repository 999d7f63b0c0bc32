package tree

import (
	"context"
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/seal"
)

// key names a chunk together with its snapshot: one snapshot may fail to find what another has.
type key struct {
	snapshot ident.CID
	id       seal.ChunkID
}

const (
	slotBulk    = 400 // what a value takes besides its bytes
	mostLoading = 32  // loads at once, beyond which nothing is read ahead
)

// cache keeps the values that were used last, and no errors. Readers of one key share one load, which
// goes on when they give up.
type cache[V any] struct {
	work *bg.Group
	bulk func(V) int

	mu      sync.Mutex
	room    int
	loading map[key]*slot[V]
	loaded  *simplelru.LRU[key, *slot[V]]
}

type slot[V any] struct {
	ready chan struct{} // closed when value or err is set
	value V
	err   error
}

type loader[V any] func(context.Context) (V, error)

func newCache[V any](work *bg.Group, room int, bulk func(V) int) *cache[V] {
	loaded, _ := simplelru.NewLRU[key, *slot[V]](math.MaxInt, nil) // the limit is room; only a size below 1 fails
	return &cache[V]{work: work, room: room, bulk: bulk, loading: map[key]*slot[V]{}, loaded: loaded}
}

func (c *cache[V]) get(ctx context.Context, k key, load loader[V]) (none V, _ error) {
	c.mu.Lock()
	s := c.begin(k, load)
	c.mu.Unlock()
	select {
	case <-s.ready:
		return s.value, s.err
	case <-ctx.Done():
		return none, context.Cause(ctx)
	}
}

func (c *cache[V]) prefetch(k key, load loader[V]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.loading) < mostLoading {
		c.begin(k, load)
	}
}

func (c *cache[V]) begin(k key, load loader[V]) *slot[V] {
	if s, ok := c.loaded.Get(k); ok {
		return s
	}
	if s, ok := c.loading[k]; ok {
		return s
	}
	s := &slot[V]{ready: make(chan struct{})}
	started := c.work.Go("read", func(ctx context.Context) error {
		if s.value, s.err = load(ctx); ctx.Err() != nil {
			s.err = ErrClosed
		}
		c.finish(k, s)
		return nil
	})
	if started {
		c.loading[k] = s
	} else {
		s.err = ErrClosed
		close(s.ready)
	}
	return s
}

func (c *cache[V]) finish(k key, s *slot[V]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(s.ready)
	delete(c.loading, k)
	if s.err != nil {
		return
	}
	c.loaded.Add(k, s)
	c.room -= c.bulk(s.value) + slotBulk
	for c.room < 0 {
		_, oldest, _ := c.loaded.RemoveOldest()
		c.room += c.bulk(oldest.value) + slotBulk
	}
}
