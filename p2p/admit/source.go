package admit

import (
	"net/netip"
	"slices"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// UnknownSource is the subnet of everything that has no IP address.
const UnknownSource = "unknown"

// SourceOf names the subnet of an address: the first 24 bits of IPv4, or 48 of IPv6.
func SourceOf(a netip.Addr) string {
	a = a.Unmap().WithZone("")
	bits := 48
	if a.Is4() {
		bits = 24
	}
	p, err := a.Prefix(bits)
	if err != nil || !p.IsValid() { // of no address
		return UnknownSource
	}
	return p.String()
}

// SourceOfConn names the subnet at the other end of a connection. A circuit that this host accepted shows the
// caller's subnet, with port 0. One that it dialled shows the relay, whose nodes share a name of their own.
func SourceOfConn(c network.ConnMultiaddrs) string {
	raw, err := manet.ToIP(c.RemoteMultiaddr())
	if err != nil {
		return UnknownSource
	}
	ip, _ := netip.AddrFromSlice(raw)
	if port, _ := c.RemoteMultiaddr().ValueForProtocol(ma.P_TCP); IsRelayed(c) && port != "0" {
		return "behind " + SourceOf(ip)
	}
	return SourceOf(ip)
}

// IsRelayed reports whether a connection is a circuit through a relay.
func IsRelayed(c network.ConnMultiaddrs) bool { return HasCircuit(c.RemoteMultiaddr()) }

// HasCircuit reports whether an address leads through a relay.
func HasCircuit(a ma.Multiaddr) bool {
	return slices.ContainsFunc(a, func(c ma.Component) bool { return c.Code() == ma.P_CIRCUIT })
}
