package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
	"golang.org/x/sync/singleflight"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
)

// This file holds the rule of when a node counts as one that others can dial.
//
// A connection that a node has opened itself says nothing about that: from behind a
// router or a firewall a node reaches others, and no other reaches it. It is judged by the
// families of addresses, IPv4 and IPv6, that both sides have.

// ErrFamily says that this host cannot judge whether a node can be dialled: it has no address
// of any family in which the node says where it is.
var ErrFamily = errors.New("no address family (IPv4, IPv6) in common")

// Dialled makes sure that this host can open a connection to a node: it returns nil if it
// has opened one within a time, or opens one now, at any address that it knows of the node or
// through one of the node's relays. That one is closed again. A failure wraps ErrUnreachable, or
// ErrFamily, and is the answer for a while, so that a node that is shut is not dialled anew for each question.
func (h *Host) Dialled(ctx context.Context, node ident.PublicKey, within time.Duration) error {
	p, err := peerOf(node)
	if err != nil {
		return err
	}
	if len(h.dials.known(p).Via) > 0 {
		if err = h.dialledByCircuit(ctx, p, within); err == nil {
			return nil
		}
	}
	direct := h.dialledDirectly(ctx, p, within)
	if direct != nil && errors.Is(err, ErrFamily) {
		return err // others may get through
	}
	if errors.Is(direct, ErrFamily) && err != nil {
		return err
	}
	return direct
}

// dialledDirectly is Dialled without relays.
func (h *Host) dialledDirectly(ctx context.Context, p peer.ID, within time.Duration) error {
	node, err := keyOf(p)
	if err != nil {
		return err
	}
	return h.proved(ctx, h.dials.proofs, p, within, func(ctx context.Context) error { return h.dialAnew(ctx, p, node, bothFamilies) })
}

// proved returns the last outcome for p if it is recent enough, or else that of try. Callers share one try.
func (h *Host) proved(ctx context.Context, outcomes *proofs, p peer.ID, within time.Duration, try func(context.Context) error) error {
	if last, ok := outcomes.get(p); ok {
		if age := time.Since(last.at); age < within && (last.err == nil || age < h.timing.recent) {
			return last.err
		}
	}
	done := outcomes.trying.DoChan(string(p), func() (any, error) {
		if !h.work.begin() {
			return nil, ErrClosed
		}
		defer h.work.end()
		ctx, cancel := h.trips.Within(h.alive, h.timing.prove)
		defer cancel()
		err := try(ctx)
		if h.alive.Err() == nil {
			outcomes.put(p, err)
		}
		return nil, err
	})
	select {
	case r := <-done:
		return r.Err
	case <-ctx.Done():
		node, _ := keyOf(p) // p was made from a key
		return fmt.Errorf("dial %s: %w (%w)", node.Short(), ErrUnreachable, ctx.Err())
	}
}

// dialAnew opens a connection of its own to p, at all of its addresses in some families at once, and closes it.
func (h *Host) dialAnew(ctx context.Context, p peer.ID, node ident.PublicKey, in Families) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	where, err := h.whereIs(ctx, p, node, in)
	if err != nil {
		return fmt.Errorf("dial %s: %w", node.Short(), err)
	}
	var failed error
	for _, err := range fan.Out(where, func(a netip.AddrPort) error { return h.dialFresh(ctx, p, a) }) {
		if err == nil {
			cancel()
			return nil
		}
		failed = errors.Join(failed, err)
	}
	return fmt.Errorf("dial %s: %w (%w)", node.Short(), ErrUnreachable, failed)
}

// whereIs lists the addresses at which this host may dial p, names resolved.
func (h *Host) whereIs(ctx context.Context, p peer.ID, node ident.PublicKey, in Families) (out []netip.AddrPort, err error) {
	e, _ := h.nodes.get(node)
	known := ma.FilterAddrs(parseAddrs(p, e.addrs()), isTCP)
	if len(known) == 0 {
		return nil, fmt.Errorf("%w: it announces no address", ErrUnreachable)
	}
	own, elsewhere := h.interfaces(), false
	for _, a := range known {
		for _, to := range h.resolve(ctx, a) {
			if slices.Contains(out, to) || familyOf(to.Addr())&in == 0 {
				continue
			}
			if !hasFamily(own, to.Addr()) {
				elsewhere = true
				continue
			}
			if a, err := manet.FromNetAddr(net.TCPAddrFromAddrPort(to)); err == nil && h.dials.InterceptAddrDial(p, a) {
				out = append(out, to)
			}
		}
	}
	switch {
	case len(out) > 0:
		return out, nil
	case elsewhere:
		return nil, ErrFamily
	}
	return nil, fmt.Errorf("%w: none of its addresses may be dialled", ErrUnreachable)
}

// resolve returns where an address leads; nowhere if it is a name that nobody knows now.
func (h *Host) resolve(ctx context.Context, a ma.Multiaddr) (out []netip.AddrPort) {
	if to, isIP := endpoint(a); isIP {
		return []netip.AddrPort{to}
	}
	family := map[int]string{ma.P_DNS: "ip", ma.P_DNS4: "ip4", ma.P_DNS6: "ip6"}[a[0].Protocol().Code]
	found, err := h.machine.Lookup(ctx, family, a[0].Value())
	if err != nil {
		return nil
	}
	for _, ip := range found[:min(len(found), maxAddrs)] {
		out = append(out, netip.AddrPortFrom(ip, tcpPort(a)))
	}
	return out
}

// hasFamily reports whether a machine with these addresses has any from which it could get to
// another one. An address of IPv6 that means something to this organisation alone is no way out.
func hasFamily(own []netip.Addr, to netip.Addr) bool {
	far := scopeOf(to)
	return far <= linkLocal || slices.ContainsFunc(own, func(ip netip.Addr) bool {
		if ip.Is4() != to.Is4() {
			return false
		}
		return ip.Is4() && scopeOf(ip) > linkLocal || scopeOf(ip) >= far
	})
}

// addrsOf returns a function that lists a machine's addresses; none if they cannot be read.
func addrsOf(m sockets.Machine) func() []netip.Addr {
	return func() []netip.Addr {
		all, _ := m.Addrs()
		return all
	}
}

// proofs remembers of peers whether they could be dialled when that was tried last.
type proofs struct {
	trying singleflight.Group

	mu sync.Mutex
	of map[peer.ID]proof
}

type proof struct {
	at  time.Time
	err error // nil: it could
}

func newProofs() *proofs { return &proofs{of: make(map[peer.ID]proof)} }

func (d *proofs) put(p peer.ID, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	forgetOne(d.of, p)
	d.of[p] = proof{time.Now(), err}
}

func (d *proofs) get(p peer.ID) (proof, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	last, ok := d.of[p]
	return last, ok
}

// forgetFailure forgets that a peer could not be dialled before a moment.
func (d *proofs) forgetFailure(p peer.ID, before time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if last := d.of[p]; last.err != nil && last.at.Before(before) {
		delete(d.of, p)
	}
}
