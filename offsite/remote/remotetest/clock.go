package remotetest

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// Clock is a remote.Clock that moves only when a caller sleeps, and then at once. The zero value will do.
type Clock struct {
	mu      sync.Mutex
	elapsed time.Duration
}

// Elapsed returns how far the clock has moved.
func (c *Clock) Elapsed() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.elapsed
}

// Now returns the clock's time.
func (c *Clock) Now() time.Time { return time.Unix(0, 0).Add(c.Elapsed()) }

// Sleep moves the clock. Sleeps that begin together overlap.
func (c *Clock) Sleep(_ context.Context, d time.Duration) {
	end := c.Elapsed() + d
	runtime.Gosched()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.elapsed = max(c.elapsed, end)
}
