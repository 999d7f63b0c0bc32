package volume

import (
	"context"
	"sync"
	"time"

	"holdfast/store/logstore"
)

// This file holds the rule by which small appends share one measurement of the disks.
//
// SPEC: With 16 MiB to spare, one measurement of the volumes admits a further 256 KiB of appends to existing logs, for 100 ms.
// Those bytes are reserved meanwhile, and as much again for their shards.

const (
	creditBytes = 256 << 10
	creditTime  = 100 * time.Millisecond
	// creditMargin keeps credits away from the limit, where a reservation would refuse a write that fits.
	creditMargin = 16 << 20
)

// credit is room that was measured and reserved for appends. The zero value has none.
type credit struct {
	stopwatch func() time.Time // nil is time.Now

	mu    sync.Mutex
	left  int64 // bytes of appends
	later int64 // the most bytes of shards that were found to fit besides
	since time.Time
}

// RoomForAppend is RoomForLog, but measures the disks only if the credit does not cover the append.
func (p *Stores) RoomForAppend(ctx context.Context, more logstore.Load, later int64) error {
	// A new file needs an inode, and none is reserved.
	mayTake := more.Files == 0 && p.probes().Fault(p.dir) == nil
	if mayTake && p.credit.take(more.Bytes, later) {
		return nil
	}
	spare, err := p.spareAfterLog(ctx, more.Bytes, later)
	if err != nil {
		return err
	}
	if spare >= creditMargin && more.Bytes < creditBytes {
		p.credit.grant(later)
	}
	return nil
}

// grant replaces the credit by a whole one, after a measurement that has found room for later bytes of shards.
func (c *credit) grant(later int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left = creditBytes
	c.later = later + creditBytes
	c.since = c.now()
}

// take reports whether the credit covers an append, and then deducts it.
func (c *credit) take(size, later int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if size > c.remaining() || later > c.later {
		return false
	}
	c.left -= size
	return true
}

// end gives back what is left.
func (c *credit) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.left = 0
}

// reserved returns the bytes that other writers must leave: for the appends, and for the shards that these become.
func (c *credit) reserved() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return 2 * c.remaining()
}

// remaining returns 0 once the time is over. The caller holds the lock.
func (c *credit) remaining() int64 {
	if c.left > 0 && c.now().Sub(c.since).Abs() >= creditTime {
		c.left = 0
	}
	return c.left
}

func (c *credit) now() time.Time {
	if c.stopwatch == nil {
		return time.Now()
	}
	return c.stopwatch()
}
