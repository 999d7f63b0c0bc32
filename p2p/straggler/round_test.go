package straggler

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
)

const grace = 160 * time.Millisecond

var node = ident.PublicKey{1}

// signs are those of one node, which answers probes after a round trip if it has one.
type signs struct {
	mu         sync.Mutex
	trip, lag  time.Duration
	heard, due time.Time
}

func (s *signs) Life(ident.PublicKey) (heard, due time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.heard, s.due
}

func (s *signs) Lag(ident.PublicKey) time.Duration { return s.lag }

func (s *signs) Probe(ident.PublicKey) {
	if s.trip > 0 {
		time.AfterFunc(s.trip, s.hear)
	}
}

func (s *signs) hear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heard = time.Now()
}

const never = time.Minute

// passedAfter returns how long a round, whose other answers take so long, waits for the node.
func passedAfter(t *testing.T, w *Watch, others time.Duration) time.Duration {
	begun, r := time.Now(), w.Begin()
	defer r.End()
	ctx, done := r.Ask(t.Context(), node)
	defer done()
	defer time.AfterFunc(others, r.Suffice).Stop()
	select {
	case <-ctx.Done():
		if !errors.Is(context.Cause(ctx), ErrPassedOver) {
			t.Error(context.Cause(ctx))
		}
	case <-time.After(never):
	}
	return time.Since(begun)
}

func TestWhenANodeIsPassedOver(t *testing.T) {
	for name, c := range map[string]struct{ grace, others, trip, backlog, want time.Duration }{
		"it hangs":              {grace, 10 * time.Millisecond, 0, 0, 10*time.Millisecond + grace},
		"the others are slow":   {grace, time.Second, 0, 0, time.Second + grace},
		"it is needed":          {grace, 2 * never, 0, 0, never},
		"it is slow but alive":  {grace, 10 * time.Millisecond, grace / 2, 0, never},
		"all lines are long":    {grace, time.Second, time.Second, 0, never},
		"it is still receiving": {grace, time.Second, 0, 5 * time.Second, 6*time.Second + grace},
		"the watch is patient":  {0, time.Second, 0, 0, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := New(&signs{trip: c.trip, due: time.Now().Add(c.backlog)}, c.grace)
			if got := passedAfter(t, w, c.others); got != c.want || w.PassedOver(node) != (got < never) {
				t.Errorf("%s: waited for %v, not %v; passed over: %v", name, got, c.want, w.PassedOver(node))
			}
		})
	}
}

func TestSlowRoundTripsEarnTimeOnlyForTheirNode(t *testing.T) {
	const others, trip, lag = 10 * time.Millisecond, time.Second, 10 * grace
	for name, c := range map[string]struct {
		signs several
		want  time.Duration
	}{
		"it is slow":                  {several{node: {trip: trip, lag: lag}}, never},
		"it was slow, and hangs":      {several{node: {lag: lag}}, others + grace + lag},
		"it is dead, another is slow": {several{node: {}, {2}: {trip: trip, lag: lag}}, others + grace},
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := passedAfter(t, New(c.signs, grace), others); got != c.want {
				t.Errorf("%s: waited for %v, not %v", name, got, c.want)
			}
		})
	}
}

func TestAStragglerIsWaitedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &signs{}
		w := New(s, grace)
		passedAfter(t, w, time.Second)
		if got := passedAfter(t, w, time.Second); got != time.Second {
			t.Errorf("the second round took %v", got)
		}
		if got := passedAfter(t, w, 2*never); got != never {
			t.Errorf("a round that needs it gave up after %v", got)
		}
		s.hear()
		if got := passedAfter(t, w, time.Second); got != time.Second+grace {
			t.Errorf("after a sign of life it had %v", got)
		}
	})
}

func TestAStarvedMachineWaitsLonger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := New(&signs{}, grace).Begin()
		defer r.End()
		ctx, done := r.Ask(t.Context(), node)
		defer done()
		r.Suffice()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.look(time.Now().Add(time.Second)) // the first look, a second late
		if ctx.Err() != nil {
			t.Error("the node was blamed for this machine's pause")
		}
	})
}
