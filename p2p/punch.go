package p2p

import (
	"context"
	"slices"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/protocol/holepunch"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/p2p/admit"
)

// This file holds how a circuit is replaced by a connection between its two ends: libp2p's DCUtR, over
// TCP. The node that accepted the circuit begins. If the punch fails, the circuit goes on serving.

const (
	punchesInAll   = 64
	punchesPerPeer = 3 // DCUtR's own tries
)

// punchHost is the host as DCUtR sees it.
type punchHost struct {
	host.Host
	h *Host
}

func addPunching(h *Host, a *assembled) error {
	p := punchHost{a, h}
	// DCUtR polls for a first address before it starts. FilterLocal supplies the true ones.
	placeholder := func() []ma.Multiaddr { return []ma.Multiaddr{ma.StringCast("/ip4/0.0.0.0/tcp/0")} }
	s, err := holepunch.NewService(p, a.IDService(), placeholder, holepunch.WithAddrFilter(p), holepunch.DirectDialTimeout(h.timing.dial))
	if err == nil {
		h.services = append(h.services, s)
	}
	return err
}

// FilterLocal implements holepunch.AddrFilter.
func (p punchHost) FilterLocal(peer.ID, []ma.Multiaddr) []ma.Multiaddr { return p.h.dials.port.offer() }

// FilterRemote implements holepunch.AddrFilter. The dial guard counts what is left like any other claim.
//
// SPEC: Of the addresses offered for a punch, at most two public ones are dialled.
func (p punchHost) FilterRemote(_ peer.ID, addrs []ma.Multiaddr) []ma.Multiaddr {
	addrs = ma.FilterAddrs(addrs, isTCP, func(a ma.Multiaddr) bool { return scopeOfAddr(a) == public })
	return addrs[:min(len(addrs), punchAddrs)]
}

// SetStreamHandler implements host.Host.
func (p punchHost) SetStreamHandler(id protocol.ID, serve network.StreamHandler) {
	p.Host.SetStreamHandler(id, admit.NewGate(punchesInAll, punchesPerPeer).Before(serve))
}

// Connect implements host.Host. Before a punch DCUtR dials the caller's own addresses, which is lost time
// if the caller has relays too. The addresses of a punch are forgotten after it, since nothing listens there.
func (p punchHost) Connect(ctx context.Context, info peer.AddrInfo) error {
	known := p.Peerstore().Addrs(info.ID)
	if len(info.Addrs) == 0 && slices.ContainsFunc(known, isCircuit) {
		return ErrUnreachable
	}
	defer p.h.dials.port.expect(info.Addrs)()
	defer p.Peerstore().SetAddrs(info.ID, ma.FilterAddrs(info.Addrs, func(a ma.Multiaddr) bool { return !ma.Contains(known, a) }), 0)
	return p.Host.Connect(ctx, info)
}
