package p2p

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/bg"
	"holdfast/internal/ident"
)

// This file holds how a node keeps relays for the address families in which it cannot be dialled.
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
	families Families // in which the relay can be dialled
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
		lacks, before := bothFamilies, h.reservations.all()
		if !h.reservations.isWanted() {
			lacks &^= FamiliesOf(h.direct()) &^ h.own.closedIn()
		}
		held := h.chooseRelays(lacks, attempts)
		via := h.reservations.replace(held)
		if lacks&IPv4 == 0 {
			via = nil // nearly every machine can dial the node, and should not count on a relay
		}
		if h.own.reserve(via) || !maps.EqualFunc(before, held, func(a, b reservation) bool { return a.conn == b.conn }) {
			h.tellRelays()
		}
		select {
		case <-h.reservations.wake:
			bg.Sleep(h.alive, h.timing.quiet) // peers decide how often connections come and go
		case <-time.After(h.timing.look()):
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

// relayChoice is one round of choosing relays.
type relayChoice struct {
	h        *Host
	order    []peer.ID
	held     map[peer.ID]reservation // from earlier rounds
	chosen   map[peer.ID]reservation
	attempts map[peer.ID]attempt
	tried    int
	covered  Families
}

// chooseRelays returns the reservations to hold now: the first relay for each family that the node lacks, and
// two in all if it lacks both. A relay is given up only when the one that replaces it has accepted.
//
// SPEC: A node keeps a relay for each address family in which it cannot be dialled, if one is offered.
func (h *Host) chooseRelays(lacks Families, attempts map[peer.ID]attempt) map[peer.ID]reservation {
	c := relayChoice{h: h, chosen: map[peer.ID]reservation{}, attempts: attempts}
	if lacks == 0 {
		return c.chosen
	}
	maps.DeleteFunc(attempts, func(_ peer.ID, a attempt) bool { return time.Since(a.last) > 2*h.timing.retryMax })
	offers := func(p peer.ID) bool { e := h.dials.known(p); return e.Relay && e.families()&lacks != 0 }
	if !h.reservations.isWanted() && !slices.ContainsFunc(h.everybody(), offers) {
		return c.chosen // as in every network without IPv6
	}
	c.order, c.held = h.relayOrder(), h.renewed()
	for _, f := range []Families{IPv4, IPv6} {
		if lacks&f != 0 && c.covered&f == 0 {
			c.take(func(e entry) bool { return e.Relay && e.families()&f != 0 })
		}
	}
	for h.reservations.isWanted() && len(c.chosen) < relaysWanted {
		// A node without any relay also asks those that offered none: their ports may have opened since.
		if !c.take(func(e entry) bool { return e.Relay }) && (len(c.chosen) > 0 || !c.take(func(entry) bool { return true })) {
			break
		}
	}
	return c.chosen
}

// take adds the first relay that fits and accepts, of an operator that has none in the choice.
func (c *relayChoice) take(fits func(entry) bool) bool {
	for _, p := range c.order {
		e := c.h.dials.known(p)
		sameOperator := func(r reservation) bool { return r.operator == e.Certificate.Operator }
		if !fits(e) || slices.ContainsFunc(slices.Collect(maps.Values(c.chosen)), sameOperator) {
			continue
		}
		r, ok := c.held[p]
		if !ok && c.tried < triedInARound && !time.Now().Before(c.attempts[p].next) {
			var err error
			if r, err = c.h.reserveAt(p); err != nil {
				c.h.Log.Debug("reserve", "relay", p, "error", err)
			}
			ok, c.tried, c.attempts[p] = err == nil, c.tried+1, c.attempts[p].after(time.Now(), c.h.timing)
		}
		if ok {
			c.chosen[p], c.covered = r, c.covered|r.families
			return true
		}
	}
	return false
}

// relayOrder returns the known nodes in this node's own order, connected ones first. Each node has another
// order, so that nodes spread over the relays. It is secret and goes by subnet, so that invented keys win no place.
func (h *Host) relayOrder() []peer.ID {
	type place struct {
		id     peer.ID
		source string
		lot    []byte
	}
	seed := h.Key.Seed()
	lot := func(of string) []byte {
		sum := sha256.Sum256(slices.Concat([]byte("holdfast relay order v1\x00"), seed[:], []byte(of)))
		return sum[:]
	}
	var all []place
	for _, p := range h.everybody() {
		source := h.dials.known(p).source
		all = append(all, place{p, source, append(lot(source), lot(string(p))...)})
	}
	slices.SortFunc(all, func(a, b place) int { return bytes.Compare(a.lot, b.lot) })
	var connected, others []peer.ID
	for _, one := range InTurns(all, func(p place) string { return p.source }) {
		if h.admitted(one.id) {
			connected = append(connected, one.id)
		} else {
			others = append(others, one.id)
		}
	}
	return append(connected, others...)
}

// reserveAt reserves at a node that offers to relay and that can be dialled.
func (h *Host) reserveAt(p peer.ID) (reservation, error) {
	ctx, cancel := h.trips.Within(h.alive, h.timing.reach+h.timing.prove)
	defer cancel()
	if h.dials.known(p).Relay {
		if err := h.connect(ctx, p); err != nil { // it looks for a relay that has moved
			return reservation{}, err
		}
	}
	n, err := h.greet(ctx, p, h.timing.fresh)
	if err != nil {
		return reservation{}, err
	}
	r := reservation{operator: n.Certificate.Operator, conn: h.dials.known(p).conn, renewed: time.Now()}
	r.addrs, r.families = h.circuitsAt(n), n.families()
	if !n.Relay || len(r.addrs) == 0 {
		return r, errNoRelay
	}
	if err := h.dialledDirectly(ctx, p, h.timing.publish); err != nil {
		return r, err
	}
	hop := &hopHost{Host: h.host, dial: ctx, opened: func(s network.Stream) { context.AfterFunc(ctx, func() { s.Reset() }) }}
	return r, h.whenRoom(ctx, func() error {
		_, err := client.Reserve(ctx, hop, peer.AddrInfo{ID: p})
		return err
	})
}

// hopsOf chooses where callers dial a relay: one address of each kind. A name comes last, since it may lack a family.
func hopsOf(addrs []ma.Multiaddr) (out []ma.Multiaddr) {
	numeric := ma.FilterAddrs(addrs, func(a ma.Multiaddr) bool { return scopeOfAddr(a) <= public })
	for _, a := range slices.Concat(farthestFirst(numeric), addrs) {
		if len(out) < addrsOfRelay && !slices.ContainsFunc(out, func(b ma.Multiaddr) bool { return b[0].Code() == a[0].Code() }) {
			out = append(out, a)
		}
	}
	return out
}
