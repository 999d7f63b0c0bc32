package p2p

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
	"holdfast/p2p/admit"
	"holdfast/p2p/rpc"
)

// This file holds how a host spares the circuits of relays: it gives back those that are idle, waits for a place
// at a relay that is full, and opens none only to see that a node is there.

// errRelayFull says that a relay had no place for a circuit while the dial lasted.
var errRelayFull = fmt.Errorf("the relay is full: %w", ErrBusy)

// idleBytes is more than pings and resets move between two looks at a circuit.
const idleBytes = 160

// circuitUse is what a host notes to spare circuits.
type circuitUse struct {
	refusals atomic.Int64 // by relays that were full
	told     atomic.Value // the announcement that resting nodes were told last
}

// onConnect watches each circuit until it is closed.
func (h *Host) onConnect(_ network.Network, c network.Conn) {
	if admit.IsRelayed(c) {
		h.work.run(func() { h.closeWhenIdle(c) })
	}
}

// closeWhenIdle ends this host's idle streams on a quiet circuit, and then the circuit if this host has dialled it.
//
// SPEC: A node closes a circuit that it has dialled after one idle second, a client after a minute, and both at once when a relay is full.
func (h *Host) closeWhenIdle(c network.Conn) {
	meter := h.traffic.Over(c)
	node, err := keyOf(c.RemotePeer())
	if meter == nil || err != nil {
		return
	}
	limit := h.timing.idleClient
	if h.isNode() {
		limit = h.timing.idle
	}
	moved, refusals, used := meter.Moved(), h.circuitUse.refusals.Load(), time.Now()
	for bg.Sleep(h.alive, h.timing.idle/4) && !c.IsClosed() {
		movedBefore, refusedBefore := moved, refusals
		if moved, refusals = meter.Moved(), h.circuitUse.refusals.Load(); moved-movedBefore > idleBytes {
			used = time.Now()
		} else if time.Since(used) >= limit || refusals != refusedBefore {
			h.queues.CloseIdle(node, func(s rpc.Stream) bool { own, ok := s.(*stream); return ok && own.Conn() == c })
			if c.Stat().Direction == network.DirOutbound && !slices.ContainsFunc(c.GetStreams(), isNeeded) {
				_ = c.CloseWithError(network.ConnGarbageCollected)
			}
		}
	}
}

// isNeeded reports whether a stream keeps its circuit open. The DHT never ends a stream, and replaces one that is lost.
func isNeeded(s network.Stream) bool { return !strings.HasSuffix(string(s.Protocol()), "/kad/1.0.0") }

// wasIdle reports whether a stream has failed because its circuit was closed as idle at the moment it was opened.
func wasIdle(err error) bool {
	var closed *network.ConnError
	return errors.As(err, &closed) && closed.ErrorCode == network.ConnGarbageCollected
}

// whenRoom repeats a request to a relay while that has no place for it. It returns errRelayFull if ctx ends meanwhile.
func (h *Host) whenRoom(ctx context.Context, ask func() error) error {
	pause := h.timing.retryMin
	if h.isNode() {
		pause *= 4 // clients get the places that become free
	}
	for refused := false; ; refused = true {
		err := ask()
		if refused && err != nil && ctx.Err() != nil {
			return errRelayFull
		}
		if !isTurnedAway(err) {
			return err
		}
		h.circuitUse.refusals.Add(1)
		select {
		case <-time.After(pause + rand.N(pause)):
		case <-ctx.Done():
			return errRelayFull
		}
	}
}

// needsCircuit reports whether a node has relays, and this host has never dialled it directly.
func (h *Host) needsCircuit(p peer.ID) bool {
	if last, tried := h.dials.proofs.get(p); tried && last.err == nil {
		return false
	}
	e := h.dials.known(p)
	return len(e.Via) > 0 || e.Seen.IsZero() && len(h.circuitsOf(p)) > 0
}

// isDirect reports whether there is a connection to p that is no circuit.
func (h *Host) isDirect(p peer.ID) bool {
	return slices.ContainsFunc(h.host.Network().ConnsToPeer(p), func(c network.Conn) bool { return !admit.IsRelayed(c) })
}

// rests reports whether a relayed node has answered when it was last asked, and has no connection now.
func (h *Host) rests(p peer.ID) bool {
	e := h.dials.known(p)
	return !e.Seen.IsZero() && e.failed.IsZero() && h.needsCircuit(p) && !h.isConnected(p) && h.welcome(e.Certificate)
}

// Rests reports whether a node has answered when it was last asked, and would need a new circuit now.
// Routine work that can reach it through its relays leaves it alone.
func (h *Host) Rests(node ident.PublicKey) bool {
	p, err := peerOf(node)
	return err == nil && h.rests(p)
}

// vouchedFor returns the last hello of a resting node to another node, if one of its relays says that it is still there.
// A hello from before this machine's clock was set does not do, because its skew is wrong.
//
// SPEC: A node greets a relayed node only every 6 hours, as long as one of its relays names it in behind.
func (h *Host) vouchedFor(ctx context.Context, p peer.ID) (Node, bool) {
	e, now := h.dials.known(p), h.Now()
	age := now.Sub(e.Seen)
	if !h.isNode() || !h.rests(p) || age > h.timing.publish || (now.Round(0).Sub(e.Seen)-age).Abs() > time.Minute {
		return Node{}, false
	}
	isNamed := func() bool { return time.Since(h.dials.known(p).vouched) < h.timing.fresh }
	for _, key := range e.Relays() {
		if relay, err := peerOf(key); err == nil && !isNamed() && h.admitted(relay) {
			_, _ = h.greet(ctx, relay, time.Nanosecond) // its answer names the node, or does not
		}
	}
	return e.Node, isNamed()
}

// namedBehind notes that one of a node's own relays has named it, and reports whether the relay is one.
func (d *directory) namedBehind(key, relay ident.PublicKey) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.nodes[key]
	if e == nil || !slices.Contains(e.Relays(), relay) {
		return false
	}
	e.vouched = time.Now()
	return true
}

// relayedInTable is up to what size a routing table takes relayed nodes. They must not crowd the others out of an answer.
const relayedInTable = 10

// servesDHT reports whether the DHT may ask p. Its look-ups would else keep a circuit to every relayed node.
//
// SPEC: The DHT opens no circuit.
func (h *Host) servesDHT(p peer.ID) bool {
	if !h.needsCircuit(p) {
		return true
	}
	d := h.table()
	if d == nil || !h.isDirect(p) {
		return false
	}
	size := d.RoutingTable().Size()
	return size < relayedInTable || size == relayedInTable && d.RoutingTable().Find(p) != ""
}
