package p2p

import (
	"testing"
	"time"

	"holdfast/internal/pace"
)

func TestASlowNodeIsWaitedForByItsOwnRoundTrip(t *testing.T) {
	for measured, want := range map[time.Duration]time.Duration{
		slowTrip - 1: 0, slowTrip: time.Second, 1200 * time.Millisecond: 3 * time.Second, time.Minute: pace.LongTrip,
	} {
		if got := tripToAllow(measured); got != want {
			t.Errorf("after a round trip of %v, one of %v is allowed, want %v", measured, got, want)
		}
	}
}
