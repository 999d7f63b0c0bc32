package pace

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// stopping is a connection that sends at a rate until it stops.
type stopping struct {
	io.Writer
	since time.Time
	lasts time.Duration
	rate  float64
}

func (stopping) IsNear() bool   { return false }
func (s stopping) Moved() int64 { return s.Written() }

func (s stopping) Written() int64 { return int64(min(time.Since(s.since), s.lasts).Seconds() * s.rate) }

func (s stopping) Idle() (sending, receiving time.Duration) {
	return max(time.Since(s.since)-s.lasts, 0), time.Hour
}

func TestARequestWaitsOnlyForABusyConnection(t *testing.T) {
	const limit = 10 * time.Second
	for name, c := range map[string]struct {
		rate        float64
		lasts, ends time.Duration
	}{
		"silent":                    {0, 0, limit},
		"its buffers fill at once":  {1 << 30, time.Millisecond, limit},
		"it drips":                  {4 << 10, time.Hour, limit},
		"it stops after a minute":   {64 << 10, time.Minute, time.Minute + 2*longestPause},
		"other transfers never end": {64 << 10, time.Hour, mostAhead / (64 << 10) * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			ctx, r := StartRequest(t.Context(), 0, limit)
			defer r.End()
			Of(ctx).Open(stopping{since: begun, lasts: c.lasts, rate: c.rate})
			<-ctx.Done()
			if took := time.Since(begun); (took-c.ends).Abs() > Still || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
				t.Errorf("%s: it ends after %v, not %v: %v", name, took, c.ends, context.Cause(ctx))
			}
		})
	}
}
