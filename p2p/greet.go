package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"

	"holdfast/internal/bg"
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
	h.trips.Heed(ctx)
	done := h.hellos.DoChan(string(p), func() (any, error) {
		if !h.work.begin() {
			return Node{}, ErrClosed
		}
		defer h.work.end()
		ctx, cancel := h.trips.Within(h.alive, h.reachLimit(p))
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

// reachLimit is the usual limit of reach.
func (h *Host) reachLimit(p peer.ID) time.Duration {
	if conns := h.host.Network().ConnsToPeer(p); len(conns) > 0 {
		return h.timing.reach + farExtra(conns[0])
	}
	return h.timing.reach
}

// reach connects, says hello and admits.
func (h *Host) reach(ctx context.Context, p peer.ID, key ident.PublicKey) (Node, error) {
	refusals := h.circuitUse.refusals.Load()
	n, conn, err := h.dialAndGreet(ctx, p, key)
	if err != nil {
		waited := errors.Is(err, errRelayFull) || ctx.Err() != nil && h.needsCircuit(p) && h.circuitUse.refusals.Load() != refusals
		if !waited {
			h.nodes.fail(key, h.Now())
		}
		h.nodes.refused(key, err)
		h.unprotect(p)
		return Node{}, fmt.Errorf("greet %s: %w", key.Short(), err)
	}
	if err := h.adopt(n.Certificate.Network); err != nil {
		return Node{}, fmt.Errorf("greet %s: %w", key.Short(), err)
	}
	return h.admit(p, n, conn), nil
}

// helloRetries is how often a hello is repeated that finds no place, or whose circuit was just closed as idle.
const helloRetries = 3

func (h *Host) dialAndGreet(ctx context.Context, p peer.ID, key ident.PublicKey) (n Node, conn string, err error) {
	for try := 0; ; try++ {
		if err = h.dial(ctx, p); err != nil {
			return Node{}, "", err
		}
		if n, conn, err = h.sayHello(ctx, p, key); !errors.Is(err, ErrBusy) || try == helloRetries || !bg.Sleep(h.alive, h.timing.retryMin) {
			return n, conn, err
		}
	}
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
	h.silences.forget(p)
	h.givenUp.forget(p)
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
	if first && h.servesDHT(p) { // it may have started anew, and know nothing of us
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
