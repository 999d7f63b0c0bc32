package reach

import (
	"net/netip"
	"slices"
	"strings"

	"holdfast/internal/system/sockets"
)

// This file holds the rule of which of its own addresses a machine announces.

// subnetBits is the length of the prefix that a router gives to a network of IPv6.
const subnetBits = 64

// interfaceAddrs leaves out the bridges of containers, and all but one address of IPv6.
func interfaceAddrs(m sockets.Machine) (all []netip.Addr) {
	var six netip.Addr
	for _, in := range m.Interfaces() {
		isBridge := slices.ContainsFunc([]string{"docker", "podman", "virbr", "br-"}, func(p string) bool { return strings.HasPrefix(in.Name, p) })
		if isBridge {
			continue
		}
		var sixes []netip.Addr
		for _, ip := range in.Addrs {
			switch {
			case !ip.IsGlobalUnicast():
			case ip.Is4():
				all = append(all, ip)
			default:
				sixes = append(sixes, ip)
			}
		}
		if ip := chooseIPv6(sixes); !six.IsValid() || isPublic(ip) {
			six = ip
		}
	}
	if six.IsValid() {
		all = append(all, six)
	}
	return all
}

func isPublic(ip netip.Addr) bool { return ip.IsValid() && !ip.IsPrivate() }

// chooseIPv6 takes an interface's addresses with the newest first, as Linux lists them. The newest prefix counts, because
// a router that restarts may not deprecate the old one (RFC 8978). Within it the oldest address counts, since a firewall may name it.
//
// SPEC: On Linux it skips deprecated and temporary addresses, and takes the oldest address of an interface's newest prefix.
func chooseIPv6(addrs []netip.Addr) (chosen netip.Addr) {
	if len(addrs) == 0 {
		return chosen
	}
	newest := netip.PrefixFrom(addrs[max(0, slices.IndexFunc(addrs, isPublic))], subnetBits)
	for _, ip := range addrs {
		if newest.Contains(ip) {
			chosen = ip
		}
	}
	return chosen
}
