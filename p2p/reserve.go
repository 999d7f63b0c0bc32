package p2p

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// This file holds how a node that cannot be dialled keeps its relays.
//
// SPEC: It reserves at two relays of different operators, renews each minute, and replaces a relay that fails.

// triedInARound bounds the relays that are asked before the node tells others what it has.
const triedInARound = 4

var errNoRelay = errors.New("the node does not relay, or has no address that others can use")

// reservations are the relays through which this node is reached.
type reservations struct {
	wake chan struct{}

	mu     sync.Mutex
	wanted bool
	held   map[peer.ID]reservation
}

type reservation struct {
	operator ident.PublicKey
	conn     string // of the hello: with a new connection the relay may have started anew
	renewed  time.Time
	addrs    []ma.Multiaddr
}

func newReservations() *reservations {
	return &reservations{wake: make(chan struct{}, 1), held: make(map[peer.ID]reservation)}
}

func (r *reservations) trigger() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *reservations) isWanted() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.wanted
}

func (r *reservations) holds(relay peer.ID) bool {
	_, ok := r.all()[relay]
	return ok
}

func (r *reservations) all() map[peer.ID]reservation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.held)
}

// replace stores a new set, and returns its circuit addresses in a fixed order.
func (r *reservations) replace(held map[peer.ID]reservation) (addrs []ma.Multiaddr) {
	for _, relay := range slices.Sorted(maps.Keys(held)) {
		addrs = append(addrs, held[relay].addrs...)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.held = held
	return addrs
}

// UseRelays tells a started node whether others need relays to reach it. It returns at once;
// Config.Reserved is called when the relays have changed.
func (h *Host) UseRelays(wanted bool) {
	h.reservations.mu.Lock()
	h.reservations.wanted = wanted
	h.reservations.mu.Unlock()
	h.reservations.trigger()
}

// Relays returns the node keys of the relays at which this node holds a reservation.
func (h *Host) Relays() []ident.PublicKey { return Node{Via: formatAddrs(h.own.circuits())}.Relays() }

// Dialable returns this node's circuit addresses and then Addrs, each in the complete form that
// Config.Bootstrap takes. Use Portable for a list that earlier programs may read.
func (h *Host) Dialable() []string {
	return append(named(h.host.ID(), formatAddrs(h.own.circuits())), h.Addrs()...)
}

// keepReserved holds the reservations until the host closes.
func (h *Host) keepReserved() {
	attempts := make(map[peer.ID]attempt)
	for h.alive.Err() == nil {
		held := map[peer.ID]reservation{}
		var again <-chan time.Time
		if h.reservations.isWanted() {
			held = h.renewed()
			h.reserveMore(held, attempts)
			again = time.After(h.timing.retryMax / 12)
		}
		if h.own.reserve(h.reservations.replace(held)) {
			h.tellRelays()
		}
		select {
		case <-h.reservations.wake:
			h.sleep(h.timing.quiet) // peers decide how often connections come and go
		case <-again:
		case <-h.alive.Done():
		}
	}
}

// tellRelays spreads new circuit addresses at once: until then the node cannot be found.
func (h *Host) tellRelays() {
	h.Log.Info("the relays of this node have changed", "via", formatAddrs(h.own.circuits()))
	h.work.run(func() { _ = h.Tell(h.alive) })
	h.work.run(func() { h.publish(h.alive, true) })
	if h.Reserved != nil {
		h.Reserved()
	}
}

// renewed returns the reservations that still hold.
func (h *Host) renewed() map[peer.ID]reservation {
	held := h.reservations.all()
	for p, r := range held {
		if e := h.dials.known(p); h.admitted(p) && e.Relay && e.conn == r.conn && time.Since(r.renewed) < h.timing.retryMax {
			continue
		}
		var err error
		if held[p], err = h.reserveAt(p); err != nil {
			h.Log.Debug("renew reservation", "relay", p, "error", err)
			delete(held, p)
		}
	}
	return held
}

// reserveMore adds relays of operators that have none in held. Connected ones are asked first.
func (h *Host) reserveMore(held map[peer.ID]reservation, attempts map[peer.ID]attempt) {
	if len(held) >= relaysWanted {
		return
	}
	maps.DeleteFunc(attempts, func(_ peer.ID, a attempt) bool { return time.Since(a.last) > 2*h.timing.retryMax })
	offered := slices.DeleteFunc(h.drawn(), func(p peer.ID) bool { return !h.dials.known(p).Relay })
	connected := slices.DeleteFunc(slices.Clone(offered), func(p peer.ID) bool { return !h.admitted(p) })
	tried := 0
	for _, p := range append(connected, offered...) {
		operator := h.dials.known(p).Certificate.Operator
		taken := slices.ContainsFunc(slices.Collect(maps.Values(held)), func(r reservation) bool { return r.operator == operator })
		if taken || time.Now().Before(attempts[p].next) {
			continue
		}
		r, err := h.reserveAt(p)
		attempts[p] = attempts[p].after(time.Now(), h.timing)
		if err == nil {
			held[p] = r
		} else {
			h.Log.Debug("reserve", "relay", p, "error", err)
		}
		if tried++; len(held) >= relaysWanted || tried >= triedInARound {
			return
		}
	}
}

// reserveAt reserves at a node that offers to relay and that can be dialled.
func (h *Host) reserveAt(p peer.ID) (reservation, error) {
	ctx, cancel := context.WithTimeout(h.alive, h.timing.reach+h.timing.prove)
	defer cancel()
	n, err := h.greet(ctx, p, h.timing.fresh)
	if err != nil {
		return reservation{}, err
	}
	r := reservation{operator: n.Certificate.Operator, conn: h.dials.known(p).conn, renewed: time.Now()}
	for _, hop := range hopsOf(h.dials.forAll(parseAddrs(p, n.Addrs))) {
		if a, ok := circuitThrough(p, hop); ok {
			r.addrs = append(r.addrs, a)
		}
	}
	if !n.Relay || len(r.addrs) == 0 {
		return r, errNoRelay
	}
	if err := h.dialledDirectly(ctx, p, h.timing.publish); err != nil {
		return r, err
	}
	hop := &hopHost{Host: h.host, watch: func(s network.Stream) { context.AfterFunc(ctx, func() { s.Reset() }) }}
	return r, h.whenRoom(ctx, func() error {
		_, err := client.Reserve(ctx, hop, peer.AddrInfo{ID: p})
		return err
	})
}

// hopsOf chooses where callers dial a relay: one address of each kind, the farthest first.
func hopsOf(addrs []ma.Multiaddr) (out []ma.Multiaddr) {
	for _, a := range farthestFirst(addrs) {
		if len(out) < addrsOfRelay && !slices.ContainsFunc(out, func(b ma.Multiaddr) bool { return b[0].Code() == a[0].Code() }) {
			out = append(out, a)
		}
	}
	return out
}
