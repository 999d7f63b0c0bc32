package p2p

import (
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/dev/effort"
)

// An address has few slots for connections, so each one that leaks brings it closer to being locked out.
func TestHangingUpAfterTheHandshakeLeaksNoSlot(t *testing.T) {
	effort.Slow(t)
	h, r := start(t), newRogue(t)
	addr := ma.FilterAddrs(h.host.Network().ListenAddresses(), isTCP)[0]
	tcp := r.Network().(*swarm.Swarm).TransportForDialing(addr)
	for range 400 {
		c, err := tcp.Dial(t.Context(), addr, h.host.ID())
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
	until(t, "all slots to be free", func() bool {
		var taken int
		err := h.host.Network().ResourceManager().ViewSystem(func(s network.ResourceScope) error {
			taken = s.Stat().NumConnsInbound
			return nil
		})
		return err == nil && taken == 0
	})
}
