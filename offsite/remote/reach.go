package remote

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"syscall"
)

// reach sends a request, and returns the answer with the route that has brought it. Its error names the first host.
//
// SPEC: AWS's usual hosts have no IPv6, so a machine without a route to them calls the region's dual-stack host.
func (b *bucket) reach(ctx context.Context, q request) (*http.Response, route, error) {
	r := *b.route.Load()
	signed, err := b.sign(ctx, r, q)
	if err != nil {
		return nil, r, err
	}
	answer, err := b.line.RoundTrip(signed)
	if err == nil {
		return answer, r, nil
	}
	if r.isAmazon() && !r.overIPv6 && hasNoRoute(err) {
		if answer, other, err := b.reachOverIPv6(ctx, r, q); err == nil {
			return answer, other, nil
		}
	}
	err = lineError(ctx, signed.URL.Host, err)
	var setback Setback
	if r.isAmazon() && errors.As(err, &setback) {
		setback.Reason += "; a firewall or a proxy must allow that host"
		return nil, r, setback
	}
	return nil, r, err
}

// reachOverIPv6 keeps its route only if that brings an answer.
func (b *bucket) reachOverIPv6(ctx context.Context, r route, q request) (*http.Response, route, error) {
	r.overIPv6 = true
	r = r.in(cmp.Or(r.region, defaultRegion))
	signed, err := b.sign(ctx, r, q)
	if err != nil {
		return nil, r, err
	}
	answer, err := b.line.RoundTrip(signed)
	if err == nil {
		b.route.Store(&r)
	}
	return answer, r, err
}

// hasNoRoute is false for a proxy that cannot be reached.
func hasNoRoute(err error) bool {
	const ofWindows = syscall.Errno(10051) // WSAENETUNREACH
	var call *net.OpError
	isDirect := errors.As(err, &call) && call.Op == "dial"
	return isDirect && isAny(err, syscall.ENETUNREACH, syscall.EHOSTUNREACH, syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT, ofWindows)
}
