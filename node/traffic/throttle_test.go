//go:build slow

package traffic

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"holdfast/node/nodeconfig"
	"holdfast/p2p/rpc"
)

// within reports whether a duration is so long, or a little longer.
func within(d, want time.Duration) bool { return d >= want-want/10 && d <= want+want/10 }

// Law: all transfers of a direction together keep to its limit, in either direction, and
// each of them moves on.
func TestThrottleKeepsToTheLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const limit, each, transfers = 1 << 20, 2 << 20, 5
		th := NewThrottle([]nodeconfig.Limit{{Up: limit, Down: limit}}, time.Now)
		for _, move := range []func() error{
			func() error {
				_, err := io.Copy(io.Discard, struct{ io.Reader }{th.Down.Reader(t.Context(), ClassPut, bytes.NewReader(make([]byte, each)))})
				return err
			},
			func() error {
				_, err := th.Up.Writer(t.Context(), ClassGet, io.Discard).Write(make([]byte, each))
				return err
			},
		} {
			began := time.Now()
			var all sync.WaitGroup
			for range transfers {
				all.Go(func() {
					if err := move(); err != nil {
						t.Error(err)
					}
				})
			}
			all.Wait()
			if took := time.Since(began); !within(took, transfers*each/limit*time.Second) {
				t.Errorf("%d bytes took %v", transfers*each, took)
			}
		}
	})
}

// Law: with as many transfers as are let in at a limit, each stride of each is done well
// within the time that the protocol gives it, also at the smallest limit.
func TestThrottledTransfersMeetTheirDeadlines(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, limit := range []nodeconfig.Rate{nodeconfig.LeastRate, 1 << 20} {
			th := NewThrottle([]nodeconfig.Limit{{Down: limit}}, time.Now)
			var all sync.WaitGroup
			for subnet := ""; ; subnet += "." {
				done, err := th.Down.Begin(subnet, ClassGet)
				if errors.Is(err, rpc.ErrBusy) {
					break
				}
				must(t, err)
				all.Go(func() {
					defer done()
					r := th.Down.Reader(t.Context(), ClassPut, bytes.NewReader(make([]byte, 3*stride)))
					for range 3 {
						began := time.Now()
						if _, err := io.CopyN(io.Discard, r, stride); err != nil {
							t.Error(err)
						}
						if took := time.Since(began); took > 30*time.Second {
							t.Errorf("a stride took %v at %d bytes a second", took, limit)
						}
					}
				})
			}
			all.Wait()
			done, err := th.Down.Begin("", ClassGet)
			must(t, err)
			done()
		}
	})
}

// The limit is the one of the hour, also for a transfer that is under way when the hour
// comes.
func TestThrottleByTheHour(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		start, err := time.ParseInLocation("15:04:05", "06:59:00", time.Local)
		must(t, err)
		now := func() time.Time { return start.Add(time.Since(began)) }
		th := NewThrottle([]nodeconfig.Limit{{From: "07:00", To: "08:00", Up: 1 << 20}}, now)
		w := th.Up.Writer(t.Context(), ClassGet, io.Discard)
		write := func(n int) time.Duration {
			at := time.Now()
			_, err := w.Write(make([]byte, n))
			must(t, err)
			return time.Since(at)
		}
		if took := write(50 << 20); took != 0 {
			t.Errorf("before the hour it took %v", took)
		}
		<-time.After(time.Minute)
		if took := write(10 << 20); !within(took, 10*time.Second) {
			t.Errorf("in the hour it took %v", took)
		}
		<-time.After(time.Hour)
		if took := write(50 << 20); took != 0 {
			t.Errorf("after the hour it took %v", took)
		}
	})
}

// A transfer ends with its context, also one that waits for its turn; and what the other
// side does wrong comes back.
func TestThrottleEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		th := NewThrottle([]nodeconfig.Limit{{Up: nodeconfig.LeastRate, Down: nodeconfig.LeastRate}}, time.Now)
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_, err := th.Up.Writer(ctx, ClassGet, io.Discard).Write(make([]byte, 10<<20))
		if err == nil {
			t.Error("a transfer went on without its context")
		}
		if _, err := io.ReadAll(th.Down.Reader(t.Context(), ClassPut, io.MultiReader(strings.NewReader("x"), iotest.ErrReader(io.ErrUnexpectedEOF)))); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Error(err)
		}
	})
}

// The larger a limit the more transfers are let in, up to the largest that can be written.
func TestLargeLimitsLetMoreIn(t *testing.T) {
	t.Parallel()
	for _, limit := range []nodeconfig.Rate{1 << 30, math.MaxInt64} {
		th := NewThrottle([]nodeconfig.Limit{{Up: limit}}, time.Now)
		for i := range 1000 {
			if _, err := th.Up.Begin("", ClassGet); err != nil {
				t.Fatalf("transfer %d at %d bytes a second: %v", i, limit, err)
			}
		}
	}
}

func TestLimitOfTheDay(t *testing.T) {
	t.Parallel()
	at := func(clock string) time.Time {
		v, err := time.ParseInLocation("2006-01-02 15:04:05", "2026-03-02 "+clock, time.Local)
		must(t, err)
		return v
	}
	limits := []nodeconfig.Limit{
		{From: "07:00", To: "22:00", Up: 2 << 20, Down: 4 << 20},
		{From: "12:00", To: "13:00", Up: 1 << 20},
		{From: "23:30", To: "00:30", Down: 3 << 20},
		{Down: 8 << 20},
	}
	for clock, want := range map[string][2]nodeconfig.Rate{
		"06:59:59": {0, 8 << 20}, "07:00:00": {2 << 20, 4 << 20}, "12:30:00": {1 << 20, 4 << 20}, "21:59:59": {2 << 20, 4 << 20},
		"22:00:00": {0, 8 << 20}, "23:30:00": {0, 3 << 20}, "00:29:59": {0, 3 << 20}, "00:30:00": {0, 8 << 20},
	} {
		now := func() time.Time { return at(clock) }
		up := tightest(limits, now, func(l nodeconfig.Limit) nodeconfig.Rate { return l.Up })
		down := tightest(limits, now, func(l nodeconfig.Limit) nodeconfig.Rate { return l.Down })
		if up != want[0] || down != want[1] {
			t.Errorf("at %s: up %d, down %d; want %v", clock, up, down, want)
		}
	}
	if !(nodeconfig.Limit{From: "05:00", To: "05:00", Up: 1 << 20}).AppliesAt(at("17:00:00")) {
		t.Error("from an hour to the same one is the whole day")
	}
}

func TestRepairLeavesRoomForARestore(t *testing.T) {
	for _, limit := range []nodeconfig.Rate{32 << 10, 1 << 20} {
		up := NewThrottle([]nodeconfig.Limit{{Up: limit}}, time.Now).Up
		fill := func(c Class) (taken int) {
			for ; taken < 1000; taken++ {
				if _, err := up.Begin(strings.Repeat("a", taken+1), c); err != nil {
					break
				}
			}
			return taken
		}
		if repairs, restores := fill(ClassRepair), fill(ClassGet); restores == 0 || restores > repairs/3 {
			t.Errorf("at %d bytes a second: %d reads for restores beside %d for repair", limit, restores, repairs)
		}
	}
}
