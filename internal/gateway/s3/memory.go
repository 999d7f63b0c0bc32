package s3

import (
	"context"
	"net/http"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"holdfast/internal/bucket/table"
)

// What all requests together may hold in buffers. Each direction has its own share, so that a client which
// pipes downloads into uploads cannot block itself, and anonymous readers cannot block those with a key.
const (
	receiveMemory   = 96 << 20
	sendMemory      = 128 << 20
	anonymousMemory = 32 << 20

	smallBody    = 64 << 10 // needs no share: the limit on connections bounds these
	downloadCost = 4 << 20  // what the store reads ahead for a long download
	listingCost  = 1 << 20
	memoryWait   = 30 * time.Second
)

type memory struct {
	receive, send, anonymous *semaphore.Weighted
	small, large             *sync.Pool // of *[]byte
}

func newMemory() memory {
	pool := func(size int) *sync.Pool {
		return &sync.Pool{New: func() any { b := make([]byte, size); return &b }}
	}
	return memory{
		semaphore.NewWeighted(receiveMemory), semaphore.NewWeighted(sendMemory), semaphore.NewWeighted(anonymousMemory),
		pool(smallBody), pool(table.ChunkSize),
	}
}

// reservation is the one share that a request holds until it ends.
type reservation struct {
	of    *semaphore.Weighted
	bytes int64
}

func (r *reservation) release() {
	if r.of != nil {
		r.of.Release(r.bytes)
		r.of = nil
	}
}

func (c *call) reserve(of *semaphore.Weighted, bytes int64) error {
	c.reserved.release()
	if bytes <= smallBody {
		return nil
	}
	if c.who == nil {
		of = c.memory.anonymous
	}
	if !of.TryAcquire(bytes) {
		ctx, cancel := context.WithTimeout(c.ctx(), memoryWait)
		defer cancel()
		if of.Acquire(ctx, bytes) != nil {
			return refuse(http.StatusServiceUnavailable, "SlowDown", "Too many transfers are running. Try again.")
		}
	}
	c.reserved = reservation{of, bytes}
	return nil
}
