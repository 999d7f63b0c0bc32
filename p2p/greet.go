package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// greet returns what a node says of itself: from the directory if it said so on a
// connection that is still open and not longer than fresh ago (0: however long),
// else by a hello, over a new connection if need be. Callers that ask at the same
// time share one hello; each waits as long as its own context lets it.
func (h *Host) greet(ctx context.Context, p peer.ID, fresh time.Duration) (Node, error) {
	key, err := keyOf(p)
	if err != nil {
		return Node{}, err
	}
	if e, ok := h.greeted(p, key); ok && (fresh == 0 || h.Now().Sub(e.Seen) < fresh) {
		return e.Node, nil
	}
	done := h.hellos.DoChan(string(p), func() (any, error) {
		if !h.work.begin() {
			return Node{}, ErrClosed
		}
		defer h.work.end()
		ctx, cancel := context.WithTimeout(h.alive, h.timing.reach)
		defer cancel()
		return h.reach(ctx, p, key)
	})
	select {
	case r := <-done:
		return r.Val.(Node), r.Err
	case <-ctx.Done():
		return Node{}, fmt.Errorf("greet %s: %w (%w)", key.Short(), ErrUnreachable, ctx.Err())
	}
}

// reach connects, says hello and admits.
func (h *Host) reach(ctx context.Context, p peer.ID, key ident.PublicKey) (Node, error) {
	n, conn, err := Node{}, "", h.dial(ctx, p)
	if err == nil {
		n, conn, err = h.sayHello(ctx, p, key)
	}
	if err != nil {
		h.nodes.fail(key, h.Now())
		h.nodes.refused(key, err)
		h.unprotect(p)
		return Node{}, fmt.Errorf("greet %s: %w", key.Short(), err)
	}
	if err := h.adopt(n.Certificate.Network); err != nil {
		return Node{}, fmt.Errorf("greet %s: %w", key.Short(), err)
	}
	return h.admit(p, n, conn), nil
}

// greeted returns what is known of a node if hellos were exchanged on a connection
// that is still open, and its certificate still holds.
func (h *Host) greeted(p peer.ID, key ident.PublicKey) (entry, bool) {
	e, ok := h.nodes.get(key)
	if !ok || e.conn == "" || !h.welcome(e.Certificate) {
		return entry{}, false
	}
	for _, c := range h.host.Network().ConnsToPeer(p) {
		if c.ID() == e.conn && !c.IsClosed() {
			return e, true
		}
	}
	return entry{}, false
}

// admitted reports whether a peer is a node that has said hello.
func (h *Host) admitted(p peer.ID) bool {
	key, err := keyOf(p)
	if err != nil {
		return false
	}
	_, ok := h.greeted(p, key)
	return ok
}

// admit lets in a node whose certificate has been verified on a connection: into
// the directory, the routing table, and among the connections that are kept.
func (h *Host) admit(p peer.ID, n Node, conn string) Node {
	key := n.Certificate.Node
	before, _ := h.nodes.get(key)
	known, first := h.nodes.put(n, conn, h.Now())
	h.nodes.seenAt(key, n.Source)
	if h.News != nil && (before.State != known.State || !before.Until.Equal(known.Until)) {
		h.News()
	}
	if !slices.Equal(before.Addrs, known.Addrs) {
		h.dials.proofs.forgetFailure(p, time.Now())
	}
	if !slices.Equal(before.Via, known.Via) {
		h.dials.circuits.forgetFailure(p, time.Now())
	}
	if known.Relay != before.Relay || first && known.Relay {
		h.reservations.trigger()
	}
	h.host.Peerstore().AddAddrs(p, parseAddrs(p, slices.Concat(known.Addrs, known.Via)), peerstore.RecentlyConnectedAddrTTL)
	h.dials.admitted(p)
	h.protect(p)
	h.enlist(p)
	if first { // it may have started anew, and know nothing of us
		h.Log.Debug("node admitted", "node", key.Short(), "operator", known.Certificate.Name)
		h.publisher.trigger()
	}
	return known
}

// failedRecently reports whether a node did not answer when last asked, a moment ago.
func (h *Host) failedRecently(e entry) bool {
	return !e.failed.IsZero() && h.Now().Sub(e.failed) < h.timing.recent
}

// nodeTag marks storage nodes for the connection manager.
const nodeTag = "holdfast node"

// protect keeps the connections to a storage node, up to a number of nodes, and of nodes
// of one operator.
func (h *Host) protect(p peer.ID) {
	h.host.ConnManager().TagPeer(p, nodeTag, 100)
	h.mu.Lock()
	defer h.mu.Unlock()
	operator, same := h.payerOf(p).operator, 0
	for _, other := range h.protected {
		if other == operator {
			same++
		}
	}
	if _, is := h.protected[p]; is || len(h.protected) < protectedPeers && same < protectedPeers/8 {
		h.protected[p] = operator
		h.host.ConnManager().Protect(p, nodeTag)
	}
}

func (h *Host) unprotect(p peer.ID) {
	h.host.ConnManager().UntagPeer(p, nodeTag)
	h.host.ConnManager().Unprotect(p, nodeTag)
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.protected, p)
}

// connect makes sure that there is a connection to a node, asking the DHT for its
// addresses if those at hand lead nowhere; not again, if that was tried just now, and not to
// where it was not. The last resort is a walk: the record may be withheld, or an old one.
func (h *Host) connect(ctx context.Context, p peer.ID) error {
	key, err := keyOf(p)
	if err != nil {
		return err
	}
	err = h.dial(ctx, p)
	if err == nil || ctx.Err() != nil {
		return err
	}
	h.nodes.fail(key, h.Now())
	if !h.nodes.seek(key, h.Now(), h.timing.recent) {
		return err
	}
	tried := h.addrsOf(p, key)
	found, _ := h.record(ctx, key) // its hellos may also have named a relay of p
	if slices.ContainsFunc(append(parseAddrs(p, found.Addrs), h.circuitsOf(p)...), func(a ma.Multiaddr) bool { return !ma.Contains(tried, a) }) {
		if err = h.dial(ctx, p); err == nil {
			return nil
		}
	}
	if h.walk(ctx); h.admitted(p) {
		return nil
	}
	return err
}

// circuitsOf returns the circuit addresses that were heard of for p lately.
func (h *Host) circuitsOf(p peer.ID) []ma.Multiaddr {
	return ma.FilterAddrs(h.host.Peerstore().Addrs(p), isCircuit)
}

// addrsOf returns where a node is tried.
func (h *Host) addrsOf(p peer.ID, key ident.PublicKey) []ma.Multiaddr {
	e, _ := h.nodes.get(key)
	return slices.Concat(h.host.Peerstore().Addrs(p), parseAddrs(p, e.addrs()))
}

// dial connects to a peer at the addresses that are known. Earlier failures do not
// hold it back: whoever calls it counts them himself.
func (h *Host) dial(ctx context.Context, p peer.ID) error {
	net := h.host.Network()
	if net.Connectedness(p) == network.Connected {
		return nil
	}
	info := peer.AddrInfo{ID: p}
	if key, err := keyOf(p); err == nil {
		if e, ok := h.nodes.get(key); ok {
			info.Addrs = parseAddrs(p, e.addrs())
		}
	}
	if s, ok := net.(*swarm.Swarm); ok {
		s.Backoff().Clear(p)
	}
	bounded, cancel := context.WithTimeout(ctx, h.timing.reach)
	defer cancel()
	defer h.dialling.begin(p, cancel)()
	if err := h.connectTo(bounded, info); err != nil {
		if ctx.Err() == nil && errors.Is(bounded.Err(), context.Canceled) {
			return nil // see approach
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w (%w)", ErrUnreachable, ctx.Err())
		}
		return fmt.Errorf("%w (%v)", ErrUnreachable, err)
	}
	return nil
}
