package bg

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyShortIntervalsFollowTheBeat(t *testing.T) {
	for every, want := range map[time.Duration]int{500 * time.Millisecond: 6, 5 * time.Second: 2} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(WithRounds(t.Context(), &Rounds{Beat: 2 * time.Second}), 11*time.Second)
			defer cancel()
			runs := 0
			_ = NewLoop("count", every, func(context.Context) error { runs++; return nil }).Run(ctx)
			if runs != want {
				t.Errorf("every %v: %d runs, want %d", every, runs, want)
			}
		})
	}
}
