package p2p

import (
	"time"

	"github.com/libp2p/go-libp2p/core/network"
)

// TellUnheard calls tell once, after a while, with one address of each bootstrap node that has no
// connection by then. It is not called if all have one, or after Close has returned.
func (h *Host) TellUnheard(after time.Duration, tell func(addrs []string)) {
	h.work.run(func() {
		select {
		case <-h.alive.Done():
			return
		case <-time.After(after):
		}
		nodes, _ := parseFull(h.Config.Bootstrap) // New has checked them
		var unheard []string
		for _, n := range nodes {
			if h.host.Network().Connectedness(n.ID) != network.Connected {
				unheard = append(unheard, n.Addrs[0].String())
			}
		}
		if len(unheard) > 0 && h.alive.Err() == nil {
			tell(unheard)
		}
	})
}
