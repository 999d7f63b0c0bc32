//go:build slow

package destination

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/vault/local"
)

func TestRequestDuringALongRunIsNotLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, runs := Book{dir: t.TempDir()}, 0
		must(t, b.Request(t.Context(), "a", func() error {
			if runs++; runs > 1 {
				return nil
			}
			if err := b.Request(t.Context(), "a", func() error { return errors.New("two runs at once") }); !errors.Is(err, ErrBusy) {
				t.Error(err)
			}
			return nil
		}))
		if runs != 2 {
			t.Errorf("%d runs", runs)
		}
	})
}

func TestTurnWaitsForAShortRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const short = local.DefaultWait / 2
		b, begun := Book{dir: t.TempDir()}, time.Now()
		endFirst, err := b.Turn(t.Context(), "a")
		must(t, err)
		time.AfterFunc(short, endFirst)
		end, err := b.Turn(t.Context(), "a")
		must(t, err)
		defer end()
		if waited := time.Since(begun); waited < short || waited > short+lockRetry {
			t.Errorf("the turn came after %v", waited)
		}
	})
}
