package rpc_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

// crowd is a server, and a host with any number of pools for it. A request "slow" takes a second.
// So does a request "lingering", and the server still counts it for a moment after the answer.
type crowd struct {
	client                 *pipenet.Host
	streams, peak, refused atomic.Int64
	answer                 func(ctx context.Context, op string) error // optional
}

var crowdServer = ident.PublicKey{1}

func newCrowd(t *testing.T, l rpc.Limits) *crowd {
	net := pipenet.New()
	c, server := &crowd{client: net.Host(ident.PublicKey{2})}, net.Host(crowdServer)
	t.Cleanup(server.Close)
	l.Refused = func(uint64) { c.refused.Add(1) }
	gate := rpc.NewGate(l)
	server.Handle(protocol, func(ctx context.Context, s rpc.Stream) {
		c.streams.Add(1)
		defer c.streams.Add(-1)
		gate.Serve(ctx, s, table, c.serve)
	})
	return c
}

func (c *crowd) serve(ctx context.Context, x *rpc.Exchange, p []byte) error {
	var m request
	if err := wire.Decode(p, &m); err != nil {
		return err
	}
	if m.Op == "lingering" {
		time.Sleep(time.Second)
		defer time.Sleep(10 * time.Millisecond)
	}
	if m.Op == "slow" {
		time.Sleep(time.Second / 2)
		c.peak.Store(max(c.peak.Load(), c.streams.Load()))
		time.Sleep(time.Second / 2)
	} else if c.answer != nil {
		if err := c.answer(ctx, m.Op); err != nil {
			return err
		}
	}
	return x.Answer(answer{})
}

// ask makes a request through a new pool, as a node does for each vault.
func (c *crowd) ask(ctx context.Context, t *testing.T, l rpc.Limits, op string) error {
	pool := rpc.PoolTo(c.client, crowdServer, protocol, l, nil)
	t.Cleanup(pool.Close)
	return pool.Do(ctx, func(call *rpc.Call) error {
		err := call.Ask(table, request{Op: op}, nil)
		if err == nil {
			call.Settle()
		}
		if err == nil && op == "slow" {
			// The server counts a request until its handler returns, which may be after the answer has arrived.
			// The clock of synctest moves only when all goroutines wait, so the handler has returned after this.
			time.Sleep(time.Nanosecond)
		}
		return err
	})
}

// flood starts so many requests, which must all succeed.
func (c *crowd) flood(t *testing.T, n int, l rpc.Limits, op string) (wait func()) {
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			if err := c.ask(t.Context(), t, l, op); err != nil {
				t.Error(err)
			}
		})
	}
	synctest.Wait()
	return all.Wait
}

func TestPoolsOfOneHostShareOneQueue(t *testing.T) {
	for most, l := range map[int64]rpc.Limits{30: {}, 8: {Background: true}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCrowd(t, rpc.Limits{})
			c.flood(t, 200, l, "slow")()
			for range 100 {
				c.flood(t, 1, l, "slow")()
			}
			if c.peak.Load() != most || c.refused.Load() > 0 {
				t.Errorf("%d streams at once, want %d; %d refusals", c.peak.Load(), most, c.refused.Load())
			}
			time.Sleep(time.Minute + time.Second)
			if n := c.streams.Load(); n > 0 {
				t.Errorf("%d idle streams are left", n)
			}
		})
	}
}

func TestAServerThatCountsAnsweredRequestsFailsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCrowd(t, rpc.Limits{})
		c.flood(t, 200, rpc.Limits{}, "lingering")()
		if c.refused.Load() == 0 {
			t.Error("the server refused nothing, so no request had to be repeated")
		}
	})
}

func TestBackgroundWorkLeavesRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, background := newCrowd(t, rpc.Limits{}), rpc.Limits{Background: true}
		defer c.flood(t, 200, background, "slow")()
		begun := time.Now()
		if err := c.ask(t.Context(), t, rpc.Limits{}, "quick"); err != nil || time.Since(begun) > 0 {
			t.Errorf("a request waited %v behind background work: %v", time.Since(begun), err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		if err := c.ask(ctx, t, background, "quick"); err != nil {
			t.Error("background work with a deadline:", err)
		}
		defer c.flood(t, 200, rpc.Limits{}, "slow")()
		ctx, cancel = context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		wantErr(t, c.ask(ctx, t, background, "quick"), rpc.ErrQueued)
	})
}

// A peer refuses one request, and keeps the queue occupied with others.
func TestTheQueueHidesNoRefusal(t *testing.T) {
	for _, l := range []rpc.Limits{{}, {Background: true}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCrowd(t, rpc.Limits{})
			c.answer = func(_ context.Context, op string) error {
				if op == "audit" {
					return rpc.ErrBusy
				}
				time.Sleep(time.Minute / 2)
				return nil
			}
			defer c.flood(t, 1, l, "long")()
			defer c.flood(t, 1, l, "slow")()
			ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
			defer cancel()
			if err := c.ask(ctx, t, l, "audit"); !errors.Is(err, rpc.ErrBusy) || errors.Is(err, rpc.ErrQueued) {
				t.Error(err)
			}
		})
	}
}

// Each open request waits for another one to the same peer, as between two nodes that ask each other.
func TestARequestMadeForAnAnswerPassesTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, background := newCrowd(t, rpc.Limits{}), rpc.Limits{Background: true}
		c.answer = func(ctx context.Context, _ string) error { return c.ask(ctx, t, background, "slow") }
		c.flood(t, 100, background, "nested")()
	})
}

func TestAPeerThatHangsIsNotExcusedByTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, background, wake := newCrowd(t, rpc.Limits{}), rpc.Limits{Background: true}, make(chan struct{})
		c.answer = func(context.Context, string) error { <-wake; return nil }
		defer c.flood(t, 8, background, "hang")()
		defer close(wake)
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		if err := c.ask(ctx, t, background, "hang"); !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, rpc.ErrQueued) {
			t.Error(err)
		}
	})
}

func TestTheQueueFindsALowerLimit(t *testing.T) {
	for _, limit := range []int{1, 2, 10} {
		synctest.Test(t, func(t *testing.T) {
			c := newCrowd(t, rpc.Limits{PeerRequests: limit})
			c.flood(t, 100, rpc.Limits{}, "slow")()
		})
	}
}

func TestAPeerThatStaysBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, begun := newCrowd(t, rpc.Limits{}), time.Now()
		c.answer = func(context.Context, string) error { return rpc.ErrBusy }
		wantErr(t, c.ask(t.Context(), t, rpc.Limits{}, "alone"), rpc.ErrBusy)
		if c.refused.Load() != 1 {
			t.Errorf("a lone request was refused %d times", c.refused.Load())
		}
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() { wantErr(t, c.ask(t.Context(), t, rpc.Limits{}, "together"), rpc.ErrBusy) })
		}
		if all.Wait(); time.Since(begun) > 2*time.Second {
			t.Errorf("the verdict took %v", time.Since(begun))
		}
	})
}
