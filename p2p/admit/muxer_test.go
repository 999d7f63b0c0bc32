//go:build slow

package admit

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
)

func TestWindowsAreShared(t *testing.T) {
	m := ShareMemory(nil).(*sharedMuxer)
	reserve := func(source string) (network.ResourceScopeSpan, error) {
		span, err := subnetScope{&network.NullScope{}, m, source}.BeginSpan()
		if err != nil {
			t.Fatal(err)
		}
		return span, span.ReserveMemory(memoryBudget/4, network.ReservationPriorityAlways)
	}
	var spans []network.ResourceScopeSpan
	for i, source := range []string{"a", "a", "a", "a", "b"} {
		span, err := reserve(source)
		if (err != nil) != (i == 3) {
			t.Errorf("quarter %d, for %s: %v", i+1, source, err)
		}
		spans = append(spans, span, span)
	}
	for _, span := range spans {
		span.Done()
	}
	if len(m.used) != 0 {
		t.Errorf("left behind: %v", m.used)
	}
}
