package sockets

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"time"
)

// Machine is a computer's connection to the network. Networks, addresses and errors are those of package net.
type Machine interface {
	// Listen opens a TCP port.
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	// Dial connects by TCP.
	Dial(ctx context.Context, network, address string, d Dialer) (net.Conn, error)
	// Lookup returns the addresses of a host in the family "ip", "ip4" or "ip6".
	Lookup(ctx context.Context, family, host string) ([]netip.Addr, error)
	// Addrs returns all of the machine's addresses.
	Addrs() ([]netip.Addr, error)
	// Interfaces returns those that are up. It is slower than Addrs.
	Interfaces() []Interface
	// DefaultRoutes returns the ways to the internet, at most one of each family. It sends nothing.
	DefaultRoutes() []Route
}

// Interface is a network interface, without its temporary and deprecated addresses.
type Interface struct {
	Name  string
	Addrs []netip.Addr
}

// Route is a way out of a machine.
type Route struct {
	Source netip.Addr // the machine's own address
	Router netip.Addr // invalid on a link without one
}

type machineKey struct{}

// On returns a context whose work takes place on m.
func On(ctx context.Context, m Machine) context.Context {
	return context.WithValue(ctx, machineKey{}, m)
}

// Of returns the machine that On has put into the context, or else System.
func Of(ctx context.Context) Machine {
	if m, ok := ctx.Value(machineKey{}).(Machine); ok {
		return m
	}
	return System{}
}

// Listen opens a TCP port of the context's machine.
func Listen(ctx context.Context, network, address string) (net.Listener, error) {
	return Of(ctx).Listen(ctx, network, address)
}

// Try returns the error with which m would refuse to listen at an address now.
func Try(m Machine, network, address string) error {
	l, err := m.Listen(context.Background(), network, address)
	if err != nil {
		return err
	}
	return l.Close()
}

// Dialer has the options of a dial. The zero value dials any address from any port, until the context ends.
type Dialer struct {
	Timeout time.Duration
	// Port is a local port that other connections may share.
	Port uint16
	// Admit judges each IP:PORT that the address resolves to, before anything is sent there.
	Admit func(resolved string) error
}

// DialContext connects from the context's machine.
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return Of(ctx).Dial(ctx, network, address, d)
}

// Dial connects from the context's machine, without options.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return Dialer{}.DialContext(ctx, network, address)
}

// WebTransport returns a transport with the proxies and time limits of net/http's default. It dials from the
// machine of each request's context.
func WebTransport() *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: Dialer{Timeout: 30 * time.Second}.DialContext, ForceAttemptHTTP2: true,
		MaxIdleConns: 100, IdleConnTimeout: 90 * time.Second, TLSHandshakeTimeout: 10 * time.Second,
	}
}
