package reach

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"holdfast/internal/system/sockets"
)

// This file holds the rule that keeps a peer from directing this machine into its own network.
//
// SPEC: An announced address is added beside the typed ones, and is never more private than those.

// Beside returns the announced endpoints that are new, and no more private than the most private typed one.
// Their Dial holds a host name to the same rule.
func Beside(typed, announced []Endpoint) (added []Endpoint) {
	least := Public
	for _, at := range typed {
		least = min(least, at.Scope())
	}
	for _, at := range announced {
		bounded := Endpoint{host: at.host, port: at.port, least: least}
		if at.Scope() >= least && !slices.Contains(typed, at) && !slices.Contains(added, bounded) {
			added = append(added, bounded)
		}
	}
	return added
}

// Dial connects by TCP. It judges a name by the addresses that it resolves to.
func (e Endpoint) Dial(ctx context.Context) (net.Conn, error) {
	return sockets.Dialer{Admit: e.admit}.DialContext(ctx, "tcp", e.String())
}

func (e Endpoint) admit(resolved string) error {
	if err := checkResolved(resolved); err != nil {
		return err
	}
	if at, err := ParseEndpoint(resolved); err != nil || at.Scope() < e.least {
		return fmt.Errorf("%s is more private than the addresses that were typed", resolved)
	}
	return nil
}

// MayChange reports whether a machine is found on the internet only by IP addresses, which a home line does not keep.
func MayChange(endpoints []Endpoint) bool {
	isPublic := func(at Endpoint) bool { return at.Scope() == Public }
	isName := func(at Endpoint) bool {
		_, err := netip.ParseAddr(at.host)
		return err != nil
	}
	return slices.ContainsFunc(endpoints, isPublic) && !slices.ContainsFunc(endpoints, isName)
}

// Here returns a Config that listens on all addresses if this machine does not have the one that it names.
func (c Config) Here() Config {
	if sockets.Try(sockets.System{}, "tcp", netip.AddrPortFrom(c.Listen.Addr(), 0).String()) != nil {
		c.Listen = netip.AddrPortFrom(netip.IPv4Unspecified(), c.Listen.Port())
	}
	return c
}
