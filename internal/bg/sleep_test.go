package bg

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		begun := time.Now()
		if !Sleep(ctx, time.Minute) || time.Since(begun) != time.Minute {
			t.Errorf("the first sleep has ended after %v", time.Since(begun))
		}
		if Sleep(ctx, time.Minute) || time.Since(begun) != 90*time.Second {
			t.Errorf("the second sleep has ended after %v", time.Since(begun))
		}
	})
}
