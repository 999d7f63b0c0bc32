//go:build slow

package cli

import "testing"

// A heap that outgrows its floor keeps room for garbage, or the collector would run all the time.
func TestTightLimitLeavesRoom(t *testing.T) {
	const floor, overhead = 44 << 20, 10 << 20
	if got := tightLimit(floor, 1<<20, overhead); got != floor {
		t.Errorf("the limit is %d while little is kept", got)
	}
	for live := int64(floor); live < 1<<32; live += live / 3 {
		if room := tightLimit(floor, live, overhead) - overhead - live; room < live/4 || room > live/2 {
			t.Errorf("%d bytes are left for garbage while %d are kept", room, live)
		}
	}
}
