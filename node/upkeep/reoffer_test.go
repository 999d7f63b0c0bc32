//go:build slow

package upkeep

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/repair"
)

func TestAReceiptIsOfferedAgainUntilItIsTaken(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	late, never, dead := ident.PublicKey{1}, ident.PublicKey{2}, ident.PublicKey{3}
	for _, node := range []ident.PublicKey{late, never, dead, dead} {
		w.owe(owedReceipt{node: node})
	}
	var mu sync.Mutex
	asked := map[ident.PublicKey]int{}
	for range 20 {
		b.Clock.Advance(time.Minute)
		w.offerAgain(t.Context(), func(_ context.Context, r owedReceipt) error {
			mu.Lock()
			defer mu.Unlock()
			switch asked[r.node]++; {
			case r.node == dead:
				return os.ErrDeadlineExceeded
			case r.node == late && asked[late] == 2:
				return nil
			}
			return ledger.ErrReceipt
		})
	}
	if asked[late] != 2 || asked[never] != reoffers || asked[dead] != reoffers || len(w.owed) > 0 {
		t.Errorf("the members were asked %d, %d and %d times, and %d receipts are left", asked[late], asked[never], asked[dead], len(w.owed))
	}
}

func TestThePauseOfASegmentGrowsWithItsFailures(t *testing.T) {
	t.Parallel()
	b, w, _ := newSteward(t)
	pauseOf := func(at segmentOf, err error, slow bool) (pause time.Duration) {
		w.settle(at, repair.Result{Err: err, Slow: slow})
		for ; w.segmentBackedOff(at); pause += retryFirst {
			b.Clock.Advance(retryFirst)
			w.forget(nil)
		}
		return pause
	}
	for _, seconds := range []time.Duration{30, 60, 120, 240, 480, 600, 600} {
		if got := pauseOf(segmentOf{}, repair.ErrSources, false); got != seconds*time.Second {
			t.Errorf("the pause is %v, not %v", got, seconds*time.Second)
		}
	}
	for _, want := range []time.Duration{retryFirst, retryMax} {
		if got := pauseOf(segmentOf{vault: b.Vault.ID()}, repair.ErrSources, true); got != want {
			t.Errorf("after a slow failure, the pause is %v, not %v", got, want)
		}
	}
	for _, want := range []time.Duration{retryFirst, retryMax} {
		if got := pauseOf(segmentOf{segment: b.Vault.ID()}, repair.ErrSlow, true); got != want {
			t.Errorf("after a repair that took too long for its queue, the pause is %v, not %v", got, want)
		}
	}
}
