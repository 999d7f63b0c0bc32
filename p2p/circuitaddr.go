package p2p

import (
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p/admit"
)

// This file holds the form of a circuit address: /ip4/HOST/tcp/PORT/p2p/RELAY/p2p-circuit leads to a
// node through a relay. Earlier programs skip this form in hellos and records, but refuse it in a
// configuration, so Node.Addrs and Host.Addrs never hold it.

// Bounds on the circuit addresses of one node.
const (
	relaysWanted  = 2
	addrsOfRelay  = 2
	maxCircuits   = relaysWanted * addrsOfRelay
	circuitSuffix = "/p2p-circuit"
)

// splitCircuit returns the relay of a circuit address, and where the relay listens.
func splitCircuit(a ma.Multiaddr) (relay peer.ID, hop ma.Multiaddr, ok bool) {
	if len(a) != 4 || a[2].Code() != ma.P_P2P || a[3].Code() != ma.P_CIRCUIT || !isTCP(a[:2]) || tcpPort(a) == 0 {
		return "", nil, false
	}
	relay = peer.ID(a[2].RawValue())
	_, err := keyOf(relay)
	return relay, slices.Clone(a[:2]), err == nil
}

func isCircuit(a ma.Multiaddr) bool {
	_, _, ok := splitCircuit(a)
	return ok
}

// isClaimable reports whether a has a form that a node may claim.
func isClaimable(a ma.Multiaddr) bool { return isTCP(a) || isCircuit(a) }

// circuitThrough returns the circuit address for a relay that listens at hop.
func circuitThrough(relay peer.ID, hop ma.Multiaddr) (ma.Multiaddr, bool) {
	a, err := ma.NewMultiaddr(hop.String() + "/p2p/" + relay.String() + circuitSuffix)
	return a, err == nil && isCircuit(a)
}

// splitClaims separates direct addresses from circuit addresses, and bounds both.
func splitClaims(addrs []ma.Multiaddr) (direct, via []string) {
	if circuits := ma.FilterAddrs(addrs, isCircuit); len(circuits) > 0 {
		via = formatAddrs(circuits[:min(len(circuits), maxCircuits)])
	}
	return formatAddrs(ma.FilterAddrs(addrs, isTCP)), via
}

// Relays returns the node keys of the relays on which the node depends, by its own word. The node
// can be reached while one of them is up. A node that others dial directly has none.
func (n Node) Relays() (out []ident.PublicKey) {
	for _, a := range parseAddrs("", n.Via) {
		relay, _, _ := splitCircuit(a)
		if key, err := keyOf(relay); err == nil && !slices.Contains(out, key) {
			out = append(out, key)
		}
	}
	slices.SortFunc(out, ident.PublicKey.Compare)
	return out
}

// Portable returns complete addresses in a form that every release reads, for kits, cards and profiles.
// Each circuit address is replaced by the address of its relay, which names the nodes behind it.
func Portable(addrs []string) []string {
	out := addrs[:0:0]
	for _, s := range addrs {
		if relay, ok := relayIn(s); ok {
			if s = relay; slices.Contains(out, s) || slices.Contains(addrs, s) {
				continue
			}
		}
		out = append(out, s)
	}
	return out
}

// relayIn returns the complete address of the relay in a complete circuit address.
func relayIn(addr string) (string, bool) {
	info, err := peer.AddrInfoFromString(addr)
	if err != nil || len(info.Addrs) != 1 {
		return "", false
	}
	relay, hop, ok := splitCircuit(info.Addrs[0])
	return hop.String() + "/p2p/" + relay.String(), ok
}

// Path says how a host is connected to a node.
type Path string

// The paths, the best last.
const (
	NoPath      Path = ""
	PathRelayed Path = "relayed" // all bytes pass through a relay
	PathPunched Path = "punched" // a relay introduced both sides, and bytes flow between them
	PathDirect  Path = "direct"  // one side dialled the other
)

// PathTo returns the best connection that this host has to a node now, counting a circuit that was closed as idle.
// It dials nothing. A direct connection may be one that the node opened, so only Node.Relays says
// how others reach the node.
func (h *Host) PathTo(node ident.PublicKey) Path {
	p, err := peerOf(node)
	if err != nil {
		return NoPath
	}
	best := NoPath
	if h.rests(p) {
		best = PathRelayed
	}
	for _, c := range h.host.Network().ConnsToPeer(p) {
		switch {
		case c.IsClosed():
		case h.dials.port.punched(c):
			best = PathPunched
		case !admit.IsRelayed(c):
			return PathDirect
		case best == NoPath:
			best = PathRelayed
		}
	}
	return best
}
