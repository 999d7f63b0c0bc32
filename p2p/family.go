package p2p

import (
	"context"
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
)

// This file holds in which address families a node can be dialled, and how it is found in the others.

// Families is a set of address families.
type Families uint8

// The address families.
const (
	IPv4 Families = 1 << iota
	IPv6

	bothFamilies = IPv4 | IPv6
)

func familyOf(ip netip.Addr) Families {
	if ip.Is4() {
		return IPv4
	}
	return IPv6
}

// familiesAt returns the families in which an address may lead somewhere; for a circuit, those of its relay's address.
func familiesAt(a ma.Multiaddr) Families {
	switch a[0].Code() {
	case ma.P_IP4, ma.P_DNS4:
		return IPv4
	case ma.P_IP6, ma.P_DNS6:
		return IPv6
	}
	return bothFamilies
}

func familiesIn(addrs []ma.Multiaddr) (all Families) {
	for _, a := range addrs {
		all |= familiesAt(a)
	}
	return all
}

// FamiliesOf returns the families of a node's addresses, which have no /p2p/. A name stands for both only if it is alone.
func FamiliesOf(addrs []string) Families {
	all := parseAddrs("", addrs)
	if known := familiesIn(ma.FilterAddrs(all, func(a ma.Multiaddr) bool { return a[0].Code() != ma.P_DNS })); known != 0 {
		return known
	}
	return familiesIn(all)
}

// open returns the node's direct addresses, without those of the families in which it says that its port is closed.
func (n Node) open() []ma.Multiaddr {
	return ma.FilterAddrs(parseAddrs("", n.Addrs), func(a ma.Multiaddr) bool { return familiesAt(a)&^n.Closed != 0 })
}

func (n Node) families() Families { return FamiliesOf(n.Addrs) &^ n.Closed }

// SetClosed tells a node in which families others have failed to dial it. It passes that on, and keeps a relay for them.
func (h *Host) SetClosed(closed Families) {
	h.own.mu.Lock()
	defer h.own.mu.Unlock()
	h.own.closed = closed
}

// defaultRoutes returns the addresses from which a machine gets to the internet, one of each family at most.
func defaultRoutes(m sockets.Machine) (from []netip.Addr) {
	for _, route := range m.DefaultRoutes() {
		if route.Source.IsValid() && scopeOf(route.Source) > linkLocal {
			from = append(from, route.Source)
		}
	}
	return from
}

// dialFamilies dials a node in each family that this host can judge. A node that claims only one family
// knows what it lacks, so it is not dialled.
func (h *Host) dialFamilies(ctx context.Context, p peer.ID, key ident.PublicKey) (open, closed Families) {
	if h.dials.distanceOf(p) != public || FamiliesOf(h.dials.known(p).Addrs) != bothFamilies {
		return 0, 0
	}
	routes := slices.DeleteFunc(slices.Clone(h.own.routed()), func(ip netip.Addr) bool { return ip.Is6() && scopeOf(ip) != public })
	for i, err := range fan.Map(routes, fan.All, func(ip netip.Addr) error {
		f := familyOf(ip)
		return h.proved(ctx, h.dials.families[f], p, h.timing.fresh, func(ctx context.Context) error { return h.dialAnew(ctx, p, key, f) })
	}) {
		if err == nil {
			open |= familyOf(routes[i])
		} else {
			closed |= familyOf(routes[i])
		}
	}
	return open, closed
}

// circuitsTo returns the circuit addresses through the relays that name a node. The node itself may claim none, or older ones.
//
// SPEC: A node that is open over IPv4 claims no circuit address. Its relay for IPv6 names it in behind.
func (h *Host) circuitsTo(key ident.PublicKey) []string {
	var via []ma.Multiaddr
	for _, relay := range h.nodes.naming(key) {
		via = append(via, h.circuitsAt(relay)...)
	}
	return formatAddrs(via)
}

// circuitsAt returns the circuit addresses that lead through a relay.
func (h *Host) circuitsAt(relay Node) (via []ma.Multiaddr) {
	p, err := peerOf(relay.Certificate.Node)
	if err != nil {
		return nil
	}
	for _, hop := range hopsOf(h.dials.forAll(relay.open())) {
		if a, ok := circuitThrough(p, hop); ok {
			via = append(via, a)
		}
	}
	return via
}

// askBridges greets some relays of both families anew, so that they name the nodes which have reserved there since.
func (h *Host) askBridges(ctx context.Context) {
	bridges := slices.DeleteFunc(h.neighbours(), func(n neighbour) bool { return !n.Relay || n.families() != bothFamilies })
	fan.Each(bridges[:min(len(bridges), greetAtOnce)], fan.All, func(n neighbour) { _, _ = h.greet(ctx, n.id, h.timing.recent) })
}
