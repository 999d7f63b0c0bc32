package p2p

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
)

// The dial guard is asked while libp2p sorts the addresses of a dial. A host that closed just then ended the program.
func TestCloseDuringADialOfARelay(t *testing.T) {
	t.Parallel()
	h, closed := build(t), make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	var sorted atomic.Bool
	h.dials.mu.Lock()
	h.dials.farthest = loopback
	h.dials.now = func() time.Time {
		cancel()
		select {
		case <-closed:
		case <-time.After(50 * time.Millisecond): // a Close that does not wait has returned by then
			sorted.Store(true)
		}
		return time.Now()
	}
	h.dials.mu.Unlock()
	relay := peer.AddrInfo{ID: newPeer(t), Addrs: []ma.Multiaddr{closedPort(t)}}
	if err := h.host.Connect(network.WithForceDirectDial(ctx, "relay"), relay); err == nil {
		t.Fatal("the dial has succeeded")
	}
	h.Close()
	close(closed)
	if !sorted.Load() {
		t.Error("the host has closed before the addresses were sorted")
	}
}
