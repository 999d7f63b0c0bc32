//go:build slow

package admit

import (
	"fmt"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
)

// Connections that never finish their handshake are counted here; no socket is opened.
func TestSilentConnectionsCloseNoNode(t *testing.T) {
	for _, hosts := range []string{"203.0.113.%d", "2001:db8:1:%x00::1"} {
		limits, err := NewResourceManager()
		if err != nil {
			t.Fatal(err)
		}
		defer limits.Close()
		for i := range 2 * connsMax {
			if c, err := limits.OpenConnection(network.DirInbound, true, at(t, fmt.Sprintf(hosts, 1+i/ConnsPerIP), 1)); err == nil {
				defer c.Done()
			}
		}
		c, err := limits.OpenConnection(network.DirInbound, true, at(t, "198.51.100.1", 1))
		if err != nil {
			t.Fatalf("another network than %s is refused: %v", hosts, err)
		}
		c.Done()
	}
}
