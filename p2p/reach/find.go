package reach

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"holdfast/internal/system/sockets"
)

// maxOwn limits the endpoints that come from interfaces, since a person may have to type them from a kit.
const maxOwn = 3

// Found is where others may reach a machine.
type Found struct {
	Endpoints []Endpoint // the farthest reaching first; at least one
	Scope     Scope      // of the first
	Router    error      // why the router forwards no port; nil also if it was not asked
}

// Find returns the endpoints of a complete Config. It asks the router for the port, which takes some seconds.
func Find(ctx context.Context, c Config) (f Found) {
	port := c.Listen.Port()
	own := ownEndpoints(sockets.Of(ctx), c.Listen)
	if c.AsksRouter() {
		var outside netip.AddrPort
		if outside, f.Router = (&forwarder{config: c}).ask(ctx); f.Router == nil {
			port = outside.Port()
			if e, err := endpointAt(outside.Addr().String(), port); err == nil {
				own = append([]Endpoint{e}, own...)
			}
		}
	}
	if len(c.Announce) > 0 {
		own, port = c.Announce, c.Announce[0].port
	}
	if named, err := endpointAt(c.HostName, port); err == nil {
		own = append([]Endpoint{named}, own...)
	}
	for _, e := range farthestFirst(own) {
		if !slices.Contains(f.Endpoints, e) && len(f.Endpoints) < MaxEndpoints {
			f.Endpoints = append(f.Endpoints, e)
		}
	}
	f.Scope = f.Endpoints[0].Scope()
	return f
}

func farthestFirst(all []Endpoint) []Endpoint {
	return slices.SortedStableFunc(slices.Values(all), func(a, b Endpoint) int { return cmp.Compare(b.Scope(), a.Scope()) })
}

// ownEndpoints returns loopback only for a machine that has nothing else.
func ownEndpoints(m sockets.Machine, listen netip.AddrPort) (all []Endpoint) {
	ips := []netip.Addr{listen.Addr()}
	if listen.Addr().IsUnspecified() {
		ips = interfaceAddrs(m)
	}
	for _, ip := range ips {
		if e, err := endpointAt(ip.String(), listen.Port()); err == nil {
			all = append(all, e)
		}
	}
	if len(all) == 0 {
		return []Endpoint{{host: "127.0.0.1", port: listen.Port()}}
	}
	return farthestFirst(all)[:min(len(all), maxOwn)]
}
