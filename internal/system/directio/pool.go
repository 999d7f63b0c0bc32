package directio

import (
	"runtime"
	"sync"

	"holdfast/internal/system/memory"
)

// LongSize is the length of a Pool's buffers: one huge page, which a disk takes in one request.
const LongSize = 2 << 20

// mostLent bounds a Pool's memory, however many slow transfers there are.
const mostLent = 4

// Pool lends a few long, aligned buffers, each made when it is first needed. The zero value is ready, and
// safe for concurrent use.
type Pool struct {
	mu   sync.Mutex
	made int
	idle []*longBuffer
}

// longBuffer keeps its memory mapped for as long as it is reachable.
type longBuffer struct{ p []byte }

// Borrow returns nil if all buffers are lent. Otherwise giveBack must follow the last use of p.
func (pool *Pool) Borrow() (p []byte, giveBack func()) {
	pool.mu.Lock()
	defer pool.mu.Unlock()
	var b *longBuffer
	switch n := len(pool.idle); {
	case n > 0:
		b, pool.idle = pool.idle[n-1], pool.idle[:n-1]
	case pool.made < memory.Pick(1, 1, mostLent):
		p, free := hugeBuffer(LongSize)
		b, pool.made = &longBuffer{p}, pool.made+1
		runtime.AddCleanup(b, func(free func()) { free() }, free)
	default:
		return nil, func() {}
	}
	return b.p, func() {
		pool.mu.Lock()
		defer pool.mu.Unlock()
		pool.idle = append(pool.idle, b)
	}
}
