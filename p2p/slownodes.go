package p2p

import (
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-yamux/v5"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/conn"
)

// This file holds how a host knows that a node is slow before it asks that node anything. The muxer measures each open
// connection every five minutes. A new program has no connection yet, so it goes by the address book.

const (
	// slowTrip is from when a node could be taken for one that hangs.
	slowTrip = 500 * time.Millisecond
	// slowStep rounds the times in the book, so that a slow node causes one write a minute.
	slowStep = time.Minute
)

// tripOver returns the round trip of a connection; 0 if it stays on this machine, or is not measured yet.
func tripOver(c network.Conn) time.Duration {
	var session *yamux.Session
	if isNear(c) || !c.As(&session) {
		return 0
	}
	return session.RTT()
}

// pingOver returns the muxer's ping of a circuit. Its round trips count for that node alone.
func (h *Host) pingOver(c network.Conn) conn.Ping {
	return func(ended func(time.Duration)) {
		var session *yamux.Session
		isSent := c.As(&session) && h.work.run(func() {
			trip, err := session.Ping()
			if err == nil {
				h.traffic.NoteTrip(c.RemotePeer(), trip)
			}
			ended(trip) // 0 after an error
		})
		if !isSent {
			ended(0)
		}
	}
}

// tripTo returns the slowest round trip of the connections to a peer.
func (h *Host) tripTo(p peer.ID) (trip time.Duration) {
	for _, c := range h.host.Network().ConnsToPeer(p) {
		trip = max(trip, tripOver(c))
	}
	return trip
}

// slowestTrip returns that of the connections to nodes. Any stranger can connect as a client, so those do not count.
func (h *Host) slowestTrip() (trip time.Duration) {
	for _, c := range h.host.Network().Conns() {
		if over := tripOver(c); over > trip && h.dials.known(c.RemotePeer()).conn != "" {
			trip = over
		}
	}
	return trip
}

// slowNote returns the SlowUntil and SlowTrip of a node's listing; zeros unless it is connected and slow. A client notes
// none, because its own transfers fill its connections.
//
// SPEC: A node notes in the address book which connected nodes take over half a second for a round trip.
func (h *Host) slowNote(node ident.PublicKey) (until, trip int64) {
	p, err := peerOf(node)
	if err != nil || !h.isNode() {
		return 0, 0
	}
	allowed := tripToAllow(h.tripTo(p))
	if allowed == 0 {
		return 0, 0
	}
	return ledger.Millis(h.Now().Truncate(slowStep).Add(slowStep + pace.TripMemory)), allowed.Milliseconds()
}

// tripToAllow returns the round trip to expect at worst of a node that has taken so long; 0 if that is not slow.
// One measurement during a transfer must not make a backup wait long for a node that dies afterwards.
//
// SPEC: The machine's other programs allow such a node round trips of twice that time, rounded up to seconds, unless it has said hello in less than half a second.
func tripToAllow(measured time.Duration) time.Duration {
	if measured < slowTrip {
		return 0
	}
	return min((2*measured + time.Second - 1).Truncate(time.Second), pace.LongTrip)
}

// listedTrip returns the round trip to allow a node that the node of this machine has found slow a moment ago, or 0.
func (h *Host) listedTrip(node ident.PublicKey) time.Duration {
	e, _ := h.nodes.get(node)
	left := ledger.Time(e.listing.SlowUntil).Sub(h.Now())
	if left <= 0 || left > slowStep+pace.TripMemory { // the clock may have been set back
		return 0
	}
	return time.Duration(e.listing.SlowTrip) * time.Millisecond
}
