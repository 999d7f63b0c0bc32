package conn

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
)

// This file holds the rule of which bytes show that this machine's line works.
//
// For example, a shop's own node still answers while its router restarts. The seats of a store do too, but they can
// go on without the line.
//
// SPEC: Once another machine has answered, a single node on this machine is no sign that the line works.

// lineSigns is safe for concurrent use.
type lineSigns struct {
	received atomic.Int64
	heard    atomic.Int64 // when bytes came last, in ms of the wall clock: a machine that sleeps hears nothing

	hasFar, hasSeveralNear atomic.Bool
	firstNear              atomic.Pointer[peer.ID]
}

// meet notes a peer whose handshake has succeeded.
func (l *lineSigns) meet(p peer.ID, near bool) {
	if !near {
		l.hasFar.Store(true)
	} else if !l.firstNear.CompareAndSwap(nil, &p) && *l.firstNear.Load() != p {
		l.hasSeveralNear.Store(true)
	}
}

func (l *lineSigns) countsNear() bool { return !l.hasFar.Load() || l.hasSeveralNear.Load() }

func (l *lineSigns) hear(n int, near bool, at int64) {
	if !near || l.countsNear() {
		l.received.Add(int64(n))
		l.heard.Store(at)
	}
}

// IsNear reports whether a connection stays on this machine.
func IsNear(c net.Conn) bool {
	own, isTCP := c.LocalAddr().(*net.TCPAddr)
	other, isToTCP := c.RemoteAddr().(*net.TCPAddr)
	if !isTCP || !isToTCP {
		return false
	}
	return other.IP.IsLoopback() || other.IP.Equal(own.IP)
}

// IsLoneNode reports whether a peer's answers say nothing of the line.
func (t *Traffic) IsLoneNode(p peer.ID) bool {
	near := t.line.firstNear.Load()
	return near != nil && *near == p && !t.line.countsNear()
}

// SignsOfLine returns a count that grows whenever bytes show that the line works.
func (t *Traffic) SignsOfLine() int64 { return t.line.received.Load() }

// Silent returns how long no bytes have shown that the line works.
func (t *Traffic) Silent() time.Duration { return since(&t.line.heard) }
