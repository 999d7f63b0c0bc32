package portmap

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	natpmp "github.com/jackpal/go-nat-pmp"

	"holdfast/internal/system/sockets"
)

// pmp is a router that speaks NAT-PMP.
type pmp struct{ at net.IP }

// pmpPatience is how long one question to it may take: the library knows no context.
const pmpPatience = 3 * time.Second

// searchPMP asks the router by which this machine gets to the internet.
func searchPMP(ctx context.Context) (Gateway, error) {
	for _, route := range sockets.Of(ctx).DefaultRoutes() {
		if route.Router.Is4() {
			return newPMP(ctx, route.Router.AsSlice())
		}
	}
	return nil, fmt.Errorf("%w: this machine has no default route", ErrNone)
}

// newPMP returns the router at an address if it answers.
func newPMP(ctx context.Context, at net.IP) (Gateway, error) {
	p := pmp{at}
	if _, err := p.outside(ctx); err != nil {
		return nil, err
	}
	return p, nil
}

func (p pmp) client(ctx context.Context) *natpmp.Client {
	patience := pmpPatience
	if end, ok := ctx.Deadline(); ok {
		patience = min(patience, max(time.Until(end), time.Millisecond))
	}
	return natpmp.NewClientWithTimeout(p.at, patience)
}

func (p pmp) outside(ctx context.Context) (netip.Addr, error) {
	answer, err := p.client(ctx).GetExternalAddress()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("%w: no answer by NAT-PMP (%w)", ErrNone, err)
	}
	ip := netip.AddrFrom4(answer.ExternalIPAddress)
	if ip.IsUnspecified() {
		return netip.Addr{}, fmt.Errorf("%w: the router has no external address", ErrNone)
	}
	return ip, nil
}

// Map implements Gateway. A router that cannot give the wanted port chooses another one.
func (p pmp) Map(ctx context.Context, port uint16, lease time.Duration) (netip.AddrPort, error) {
	ip, err := p.outside(ctx)
	if err != nil {
		return netip.AddrPort{}, err
	}
	answer, err := p.client(ctx).AddPortMapping("tcp", int(port), int(port), int(lease/time.Second))
	if err != nil {
		return netip.AddrPort{}, oneLine(err)
	}
	return netip.AddrPortFrom(ip, answer.MappedExternalPort), nil
}

// Unmap implements Gateway.
func (p pmp) Unmap(ctx context.Context, port uint16) error {
	if _, err := p.client(ctx).AddPortMapping("tcp", int(port), 0, 0); err != nil {
		return oneLine(err)
	}
	return nil
}

// String implements Gateway.
func (p pmp) String() string { return "NAT-PMP" }
