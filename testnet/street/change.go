package street

import (
	"fmt"
	"os"
)

// This file holds address families, firewalls, and addresses that change.

// PublicWith is Public for a host with IPv4, IPv6 or both. Each line has a /48 of the IPv6 addresses for documentation.
func (s *Street) PublicWith(ipv4, ipv6 bool) *Host {
	s.t.Helper()
	h := s.Public()
	l := h.line
	l.noIPv4, l.hasIPv6 = !ipv4, ipv6
	if ipv6 {
		s.must(s.world.do(func() error { return os.WriteFile("/proc/sys/net/ipv6/conf/all/forwarding", []byte("1"), 0) }))
		s.ip(s.world, fmt.Sprintf("addr add 2001:db8:%d::1/64 dev %s nodad", l.number, l.name))
	}
	h.address()
	return h
}

// Move gives the line of h other addresses, as a provider does. Its connections end only by timeouts. It works four times.
func (h *Host) Move() {
	h.street.t.Helper()
	h.line.outside = h.line.outside.Next()
	if h.Outside = h.line.outside; !h.line.lan.IsValid() {
		h.IP = h.Outside
	}
	h.address()
}

// address replaces the addresses and routes at the far end of the line.
func (h *Host) address() {
	h.street.t.Helper()
	l := h.line
	h.street.ip(l.end, "addr flush dev wan scope global")
	if !l.noIPv4 {
		h.street.ip(l.end, fmt.Sprintf("addr add %s/29 dev wan", l.outside), "route replace default via "+l.gateway.String())
	}
	if l.hasIPv6 {
		h.street.ip(l.end, fmt.Sprintf("addr add 2001:db8:%d::%d/64 dev wan nodad", l.number, l.outside.As4()[3]),
			fmt.Sprintf("-6 route replace default via 2001:db8:%d::1", l.number))
	}
}

// Firewall makes a public host drop, or accept again, new connections to a TCP port. Those that are open go on.
func (h *Host) Firewall(port uint16, closed bool) {
	h.street.t.Helper()
	rule := ""
	if closed {
		rule = fmt.Sprintf(`iifname "wan" tcp dport %d tcp flags & (syn | ack) == syn drop;`, port)
	}
	h.street.must(h.space.run("nft", "add table inet firewall; flush table inet firewall"),
		h.space.run("nft", "table inet firewall { chain in { type filter hook input priority 0; "+rule+" }; }"))
}
