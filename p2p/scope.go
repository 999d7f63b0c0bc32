package p2p

import (
	"net/netip"
	"slices"
	"strconv"

	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// scope is how far away an address means something, the nearest first.
type scope int

const (
	nowhere   scope = iota // no single host: unspecified, multicast, reserved
	loopback               // this machine
	linkLocal              // this cable; clouds keep their machines' secrets there
	private                // this organisation
	public
)

// scopeOf judges an IP address; one of version 4 inside one of version 6 as itself.
func scopeOf(ip netip.Addr) scope {
	ip = unwrap(ip)
	switch {
	case !ip.IsValid(), within(ip, "0.0.0.0/8", "240.0.0.0/4", "::/128"), ip.IsMulticast():
		return nowhere
	case ip.IsLoopback():
		return loopback
	case ip.IsLinkLocalUnicast(), within(ip, "168.63.129.16/32", "100.100.100.200/32", "fd00:ec2::254/128"): // metadata of Azure, Alibaba and AWS
		return linkLocal
	case ip.IsPrivate(), within(ip, "100.64.0.0/10", "198.18.0.0/15", "192.0.0.0/24", "64:ff9b:1::/48", "fec0::/10"):
		return private
	}
	return public
}

func within(ip netip.Addr, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return netip.MustParsePrefix(p).Contains(ip) })
}

// unwrap returns the address of version 4 that mappings and translators carry in one of
// version 6: ::a.b.c.d, ::ffff:a.b.c.d, 64:ff9b::a.b.c.d and 2002:ab:cd::.
func unwrap(ip netip.Addr) netip.Addr {
	ip = ip.Unmap().WithZone("")
	if !ip.Is6() {
		return ip
	}
	b := ip.As16()
	switch {
	case within(ip, "64:ff9b::/96"), within(ip, "::/96") && !ip.IsLoopback() && !ip.IsUnspecified():
		return netip.AddrFrom4([4]byte(b[12:]))
	case within(ip, "2002::/16"):
		return netip.AddrFrom4([4]byte(b[2:6]))
	}
	return ip
}

// endpoint returns the IP address and TCP port of a multiaddr; false for one with a name,
// which is not looked up.
func endpoint(a ma.Multiaddr) (netip.AddrPort, bool) {
	raw, err := manet.ToIP(a)
	if err != nil {
		return netip.AddrPort{}, false
	}
	ip, ok := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(ip.Unmap(), tcpPort(a)), ok
}

// tcpPort returns 0 if there is none.
func tcpPort(a ma.Multiaddr) uint16 {
	text, _ := a.ValueForProtocol(ma.P_TCP)
	port, _ := strconv.ParseUint(text, 10, 16) // of "", too
	return uint16(port)
}
