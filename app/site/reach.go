package site

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/node/wayin"
)

// How long after a node's start an outcome may still change.
const (
	routerSettles = 8 * time.Second  // the router forwards a port
	relaysSettle  = 30 * time.Second // others have tried, relays are found, and others have tried again
)

// Scope says who can use an address.
type Scope string

// The scopes, from the narrowest on.
const (
	Machine  Scope = "machine"  // loopback
	Local    Scope = "local"    // a private network, or a VPN
	Internet Scope = "internet" // a public address, or a DNS name
)

// ScopeOf returns the widest scope of some multiaddrs. One through a relay has the relay's.
func ScopeOf(addrs []string) Scope {
	scope, shared := Machine, netip.MustParsePrefix("100.64.0.0/10") // of carriers' NAT, and of VPNs
	for _, a := range addrs {
		_, rest, _ := strings.Cut(strings.TrimPrefix(a, "/"), "/")
		host, _, _ := strings.Cut(rest, "/")
		switch ip, _ := netip.ParseAddr(host); { // a name yields an address that is none of these
		case ip.IsLoopback(), ip.IsUnspecified(), host == "localhost":
		case ip.IsPrivate(), ip.IsLinkLocalUnicast(), shared.Contains(ip):
			scope = Local
		default:
			return Internet
		}
	}
	return scope
}

// Reach is whether others reach a node that runs.
type Reach struct {
	node.ReachStatus
	Alone bool     // the network has no other node that could try
	Addrs []string // the node's direct addresses
}

// AwaitReach returns the verdict on the site's node. It waits only while the node has just started.
func (s Site) AwaitReach(ctx context.Context) (Reach, error) {
	config, err := nodeconfig.ReadConfig(s.Dir)
	if err != nil {
		return Reach{}, err
	}
	l, err := participants.Read(s.Dir)
	if err != nil {
		return Reach{}, err
	}
	tick, began := time.NewTicker(200*time.Millisecond), time.Now()
	defer tick.Stop()
	for {
		status, err := node.Ask(ctx, s.Dir)
		r := Reach{status.Reach, len(l.Nodes()) < 2, status.Addrs}
		if err != nil || r.settled(max(time.Since(status.Started), time.Since(began)), config.Router != "") {
			return r, err
		}
		select {
		case <-ctx.Done():
			return r, ctx.Err()
		case <-tick.C:
		}
	}
}

// settled reports whether waiting longer is of no use. A node behind NAT is shut until it has found relays.
func (r Reach) settled(up time.Duration, asksRouter bool) bool {
	switch state := wayin.State(r.State); {
	case state == wayin.Open, state == wayin.Relayed:
		return true
	case r.Alone:
		return !asksRouter || ScopeOf(r.Addrs) == Internet || up >= routerSettles
	}
	return up >= relaysSettle
}
