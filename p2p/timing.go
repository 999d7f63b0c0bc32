package p2p

import (
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/internal/pace"
)

// timing holds every duration that a host waits for. Tests shorten it. The limits for other nodes' answers are those
// of a usual line: pace.Trips lengthens them on a slow one.
type timing struct {
	dial      time.Duration // TCP, TLS and yamux with one address
	hello     time.Duration // a hello, on either side, once there is a connection
	reach     time.Duration // all of it: connection and hello with one node
	again     time.Duration // as reach, for a node that failed within recent
	recent    time.Duration
	prove     time.Duration // a connection that shows that a node can be dialled
	fresh     time.Duration // how long an answer to a hello may be shown as now
	survey    time.Duration // finding all nodes
	walk      time.Duration // a walk: it outlasts a survey beside it, whose dials may be in its way
	grace     time.Duration // for the slower nodes of operators, at least, once enough have answered
	table     time.Duration // for the routing table to get its first node
	lookup    time.Duration // one look-up in the DHT
	handler   time.Duration // first deadline of a stream that somebody opened
	stale     time.Duration // a host that has heard nothing for so long dials anew
	retryMin  time.Duration // bootstrap nodes that do not answer, at first
	retryMax  time.Duration // and after many tries
	quiet     time.Duration // between publications that news have triggered, at first
	publish   time.Duration // publication without news
	sweep     time.Duration // looking for nodes whose operators are not let in any more
	recordAge time.Duration // how long others keep what is published

	idle       time.Duration // a node keeps a circuit that it does not use
	idleClient time.Duration // and a client
	room       time.Duration // a stream waits for a place at a relay
	yield      time.Duration // a circuit may be quiet before a full relay gives its place away
}

func defaultTiming() timing {
	return timing{
		dial:      3 * time.Second,
		hello:     3 * time.Second,
		reach:     4 * time.Second,
		again:     500 * time.Millisecond,
		recent:    30 * time.Second,
		prove:     10 * time.Second,
		fresh:     10 * time.Second,
		survey:    6 * time.Second,
		walk:      12 * time.Second,
		grace:     250 * time.Millisecond,
		table:     3 * time.Second,
		lookup:    6 * time.Second,
		handler:   time.Minute,
		stale:     20 * time.Second,
		retryMin:  200 * time.Millisecond,
		retryMax:  time.Minute,
		quiet:     100 * time.Millisecond,
		publish:   6 * time.Hour,
		sweep:     time.Minute,
		recordAge: 24 * time.Hour,

		idle:       time.Second,
		idleClient: time.Minute,
		room:       time.Minute,
		yield:      10 * time.Second,
	}
}

// look is how often a host looks at its addresses, its relays and its book.
func (t timing) look() time.Duration { return t.retryMax / 12 }

// libp2pLimit replaces libp2p's limits for a handshake, and for the choice of a stream's protocol. Those cannot grow.
const libp2pLimit = 6 * pace.LongTrip

// farExtra is what a peer on another machine gets beyond a usual limit. Its connection shows that it was alive.
func farExtra(c network.Conn) time.Duration {
	if isNear(c) {
		return 0
	}
	return pace.LongTrip
}

// askOver is pace.Trips.Ask for a question over a connection, which may stay on this machine.
func askOver(trips *pace.Trips, c network.Conn) (ended func(answered bool)) {
	if isNear(c) {
		return func(bool) {}
	}
	return trips.Ask()
}
