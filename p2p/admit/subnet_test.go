//go:build slow

package admit

import (
	"fmt"
	"testing"

	"github.com/libp2p/go-libp2p/core/peer"
)

// Keys cost nothing, so one subnet gets its share of a relay's circuits however many it brings.
func TestPlacesOfOneSubnet(t *testing.T) {
	g := NewGate(8, 8).PerSubnet(2)
	for _, source := range []string{"one", "other"} {
		got := 0
		for i := range 8 {
			if _, ok := g.enter(&ticket{peer: peer.ID(fmt.Sprint(source, i)), source: source}); ok {
				got++
			}
		}
		if got != 2 {
			t.Errorf("subnet %s has %d places", source, got)
		}
	}
}
