package sockets

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"syscall"

	"github.com/libp2p/go-netroute"
	"github.com/libp2p/go-reuseport"
)

// System is the machine on which the program runs.
type System struct{}

// Listen implements Machine.
func (System) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	return (&net.ListenConfig{Control: fenceControl}).Listen(ctx, network, address)
}

// Dial implements Machine.
func (System) Dial(ctx context.Context, network, address string, d Dialer) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(address) // the dialer reports a malformed address
	if err := checkFence(host); err != nil {
		return nil, err
	}
	dialer := net.Dialer{Timeout: d.Timeout, Control: d.control}
	if d.Port != 0 {
		dialer.LocalAddr = &net.TCPAddr{Port: int(d.Port)}
	}
	return dialer.DialContext(ctx, network, address)
}

func (d Dialer) control(network, resolved string, socket syscall.RawConn) error {
	if d.Admit != nil {
		if err := d.Admit(resolved); err != nil {
			return err
		}
	}
	if d.Port != 0 {
		return reuseport.Control(network, resolved, socket)
	}
	return nil
}

// Lookup implements Machine.
func (System) Lookup(ctx context.Context, family, host string) ([]netip.Addr, error) {
	if err := checkFence(host); err != nil {
		return nil, err
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, family, host)
	for i, ip := range found {
		found[i] = ip.Unmap()
	}
	return found, err
}

// Addrs implements Machine.
func (System) Addrs() ([]netip.Addr, error) {
	all, err := net.InterfaceAddrs()
	return addrsOf(all), err
}

// Interfaces implements Machine. It leaves out what the system does not tell.
func (System) Interfaces() (up []Interface) {
	all, _ := net.Interfaces()
	unfit := unfitAddrs()
	for _, in := range all {
		if in.Flags&net.FlagUp == 0 {
			continue
		}
		addrs, _ := in.Addrs()
		lasting := slices.DeleteFunc(addrsOf(addrs), func(ip netip.Addr) bool { return slices.Contains(unfit, ip) })
		up = append(up, Interface{Name: in.Name, Addrs: lasting})
	}
	return up
}

func addrsOf(all []net.Addr) (out []netip.Addr) {
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			out = append(out, p.Addr().Unmap())
		}
	}
	return out
}

// DefaultRoutes implements Machine. Linux routes 0.0.0.0 to loopback, so addresses for documentation stand for the internet.
func (System) DefaultRoutes() (routes []Route) {
	table, err := netroute.New()
	if err != nil {
		return nil
	}
	for _, to := range []string{"192.0.2.1", "2001:db8::1"} {
		_, via, from, err := table.Route(netip.MustParseAddr(to).AsSlice())
		if err != nil {
			continue
		}
		source, _ := netip.AddrFromSlice(from)
		router, _ := netip.AddrFromSlice(via)
		routes = append(routes, Route{Source: source.Unmap(), Router: router.Unmap()})
	}
	return routes
}
