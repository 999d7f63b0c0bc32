//go:build slow

package traffic

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/node/nodeconfig"
)

// Relayed bytes come in and go out, so the tighter of both limits sets their pace.
func TestRelayedBytesObeyBothLimits(t *testing.T) {
	for _, limit := range []nodeconfig.Limit{{Up: 1 << 20}, {Down: 1 << 20}, {Up: 1 << 20, Down: 2 << 20}} {
		synctest.Test(t, func(t *testing.T) {
			throttle, begun := NewThrottle([]nodeconfig.Limit{limit}, time.Now), time.Now()
			for range 320 {
				if err := throttle.Relay(t.Context(), 32<<10); err != nil {
					t.Fatal(err)
				}
			}
			if took := time.Since(begun); took < 9*time.Second || took > 13*time.Second {
				t.Errorf("10 MiB at %+v took %v", limit, took)
			}
			if got := throttle.Status().Classes; !slices.Contains(got, ClassStatus{Class: "relay", In: 10 << 20, Out: 10 << 20}) {
				t.Errorf("counted %v", got)
			}
		})
	}
}
