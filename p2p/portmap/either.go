package portmap

import (
	"context"
	"net/netip"
	"time"
)

// either is a router that answers by two protocols. Many report their address by UPnP and
// forward ports by NAT-PMP only. The protocol that worked last is tried first.
type either struct{ first, second Gateway }

// Map implements Gateway.
func (e *either) Map(ctx context.Context, port uint16, lease time.Duration) (netip.AddrPort, error) {
	at, err := e.first.Map(ctx, port, lease)
	if err == nil {
		return at, nil
	}
	at, other := e.second.Map(ctx, port, lease)
	if other != nil {
		return at, both(err, other)
	}
	e.first, e.second = e.second, e.first
	return at, nil
}

// Unmap implements Gateway.
func (e *either) Unmap(ctx context.Context, port uint16) error { return e.first.Unmap(ctx, port) }

// String implements Gateway.
func (e *either) String() string { return e.first.String() }
