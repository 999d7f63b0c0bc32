package memvault

import (
	"context"
	"io"
	"time"

	"holdfast/internal/pace"
)

// thinRate is what a thin line moves for each node, in bytes a second.
const thinRate = 16 << 10

// Throttle has each call to a holder wait so long before it arrives, and as long for its answer. Its connection
// moves data meanwhile. Zero ends that.
func (c *Client) Throttle(each time.Duration) { c.delay.Store(int64(each)) }

// travel waits for one way of a call.
func (c *Client) travel(ctx context.Context) error {
	delay := time.Duration(c.delay.Load())
	if delay == 0 {
		return nil
	}
	select {
	case <-time.After(delay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// overLine makes a call over the client's line.
func (c *Client) overLine(ctx context.Context, call func() error) error {
	if c.delay.Load() > 0 {
		pace.Of(ctx).Open(thinLine{since: time.Now()})
	}
	if err := c.travel(ctx); err != nil {
		return err
	}
	refusal := call()
	if err := c.travel(ctx); err != nil {
		return err
	}
	return refusal
}

// thinLine is a pace.Connection that is always busy.
type thinLine struct {
	io.Writer
	since time.Time
}

func (thinLine) IsNear() bool                             { return false }
func (thinLine) Idle() (sending, receiving time.Duration) { return 0, 0 }
func (l thinLine) Moved() int64                           { return l.Written() }
func (l thinLine) Written() int64                         { return int64(time.Since(l.since).Seconds() * thinRate) }
