package p2p

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/system/sockets"
	"holdfast/p2p/admit"
)

// This file holds the local port of a host's outgoing connections. A hole can be punched only from a port
// whose outside address is known, so all connections to public addresses leave from one port, chosen at
// each start. Nothing listens there: a punch is a simultaneous open. The ports that a node listens on stay
// exclusive, and a punch leaves no mapping in a router that would make them look open.

const (
	firstDynamicPort = 49152
	punchAddrs       = 2 // that one side offers
	punchTries       = 5 // while the other side's router refuses
	punchPause       = 40 * time.Millisecond
)

var errNotOffered = errors.New("the address was not offered for a punch")

// punchPort opens a host's outgoing TCP connections.
type punchPort struct {
	number uint16

	mu      sync.Mutex
	outside []netip.AddrPort        // where nodes see the port, the latest first
	offered map[netip.AddrPort]int  // by peers, while a punch is under way
	made    map[netip.AddrPort]bool // the far ends of punched connections
}

func newPunchPort() *punchPort {
	return &punchPort{
		number:  uint16(firstDynamicPort + rand.IntN(1<<16-firstDynamicPort)),
		offered: make(map[netip.AddrPort]int), made: make(map[netip.AddrPort]bool),
	}
}

// DialContext implements the dialer of libp2p's TCP transport.
func (p *punchPort) DialContext(ctx context.Context, family, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if punch, _, _ := network.GetSimultaneousConnect(ctx); punch {
		return p.punch(ctx, family, to)
	}
	if err == nil && scopeOf(to.Addr()) == public {
		if c, err := p.dial(ctx, family, to); !isLocalFailure(err) {
			return c, err
		}
	}
	return sockets.Dial(ctx, family, address)
}

// isLocalFailure reports whether another local port may do better: this one is taken, or already
// connected to that address. Systems name that differently, so all but silence counts.
func isLocalFailure(err error) bool {
	return err != nil && !os.IsTimeout(err) && !errors.Is(err, context.Canceled)
}

func (p *punchPort) dial(ctx context.Context, family string, to netip.AddrPort) (net.Conn, error) {
	return sockets.Dialer{Port: p.number}.DialContext(ctx, family, to.String())
}

// punch connects to an address that a peer has offered. libp2p also passes the peer's other addresses.
func (p *punchPort) punch(ctx context.Context, family string, to netip.AddrPort) (net.Conn, error) {
	p.mu.Lock()
	offered := p.offered[to] > 0
	p.mu.Unlock()
	if !offered {
		return nil, errNotOffered
	}
	c, err := p.dial(ctx, family, to)
	for try := 1; err != nil && try < punchTries; try++ {
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(rand.N(punchPause)):
		}
		c, err = p.dial(ctx, family, to)
	}
	if err == nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		forgetOne(p.made, to)
		p.made[to] = true
	}
	return c, err
}

// expect allows punches to some addresses until end is called.
func (p *punchPort) expect(addrs []ma.Multiaddr) (end func()) {
	count := func(n int) {
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, a := range addrs {
			to, _ := endpoint(a)
			if p.offered[to] += n; p.offered[to] == 0 {
				delete(p.offered, to)
			}
		}
	}
	count(1)
	return func() { count(-1) }
}

// carries reports whether a connection leaves from this port.
func (p *punchPort) carries(c network.ConnMultiaddrs) bool {
	return !admit.IsRelayed(c) && tcpPort(c.LocalMultiaddr()) == p.number
}

// punched reports whether a connection was made by a punch.
func (p *punchPort) punched(c network.ConnMultiaddrs) bool {
	to, _ := endpoint(c.RemoteMultiaddr())
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.made[to] && p.carries(c)
}

// see notes where the node at the other end of c sees this host.
func (p *punchPort) see(c network.ConnMultiaddrs, observed string) {
	a, err := ma.NewMultiaddr(observed)
	if err != nil || !p.carries(c) {
		return
	}
	at, isIP := endpoint(a)
	if !isIP || scopeOf(at.Addr()) != public {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	others := slices.DeleteFunc(p.outside, func(o netip.AddrPort) bool { return o == at })
	p.outside = append([]netip.AddrPort{at}, others[:min(len(others), punchAddrs-1)]...)
}

// offer returns the addresses at which a peer may punch.
func (p *punchPort) offer() (out []ma.Multiaddr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, at := range p.outside {
		if a, err := multiaddrOf(at); err == nil {
			out = append(out, a)
		}
	}
	return out
}
