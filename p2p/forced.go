package p2p

import (
	"context"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
)

// This file holds how a host closes safely during a dial that must not use a relay. libp2p sorts the
// addresses of such a dial in a goroutine that outlives a cancelled call, and panics there if the host
// has closed meanwhile. So these calls are never cancelled: Close makes them fail, and waits for them.

// Connect implements host.Host.
func (a *assembled) Connect(ctx context.Context, info peer.AddrInfo) error {
	if forced, _ := network.GetForceDirectDial(ctx); !forced {
		return a.BasicHost.Connect(ctx, info)
	}
	a.Peerstore().AddAddrs(info.ID, info.Addrs, peerstore.TempAddrTTL)
	done := make(chan error, 1)
	if !a.forced.run(func() {
		_, err := a.swarm.DialPeer(context.WithoutCancel(ctx), info.ID)
		done <- err
	}) {
		return ErrClosed
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close implements host.Host.
func (a *assembled) Close() error {
	a.forced.close()
	a.endDials()
	a.forced.wait()
	return a.BasicHost.Close()
}
