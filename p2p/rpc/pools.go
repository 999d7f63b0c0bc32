package rpc

import (
	"maps"
	"sync"
	"sync/atomic"
)

// Pools are those of one client: who asks again under a name gets the same one. It is safe for
// concurrent use, and the zero value is empty.
//
// Anybody can have a program ask any number of peers. So where pools and their greetings take
// much memory, those without a stream are forgotten. Who still has such a one can use it.
type Pools[K comparable] struct {
	closed atomic.Bool

	mu   sync.Mutex
	all  map[K]*Pool
	size int // bytes that they take
	tidy int // size at which it is looked for those that can be forgotten
}

const (
	poolSize  = 1 << 10  // bytes, without the greeting
	poolsSize = 16 << 20 // bytes, below which none is forgotten
)

// Get returns the pool of a name, which create makes if there is none.
func (p *Pools[K]) Get(name K, create func() *Pool) *Pool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if one := p.all[name]; one != nil {
		return one
	}
	if p.size >= max(p.tidy, poolsSize) {
		maps.DeleteFunc(p.all, func(_ K, one *Pool) bool {
			idle := one.isIdle()
			if idle {
				p.size -= one.size()
			}
			return idle
		})
		p.tidy = 2 * p.size
	}
	if p.all == nil {
		p.all = map[K]*Pool{}
	}
	one := create()
	one.over = &p.closed
	p.all[name], p.size = one, p.size+one.size()
	return one
}

// Close is Pool.Close for all of them, those that are forgotten too.
func (p *Pools[K]) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed.Store(true)
	for _, one := range p.all {
		one.Close()
	}
}

func (p *Pool) size() int {
	n := poolSize
	for _, part := range p.greeting {
		n += len(part)
	}
	return n
}

// isIdle reports whether the pool has no stream.
func (p *Pool) isIdle() bool {
	p.queues.mu.Lock()
	defer p.queues.mu.Unlock()
	return p.open+p.idle == 0
}
