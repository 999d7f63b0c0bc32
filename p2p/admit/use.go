package admit

import (
	"sync/atomic"
	"time"
)

// pingBytes is more than a ping takes inside a circuit.
const pingBytes = 64

// Use tells a gate since when a stream has carried only pings.
type Use struct {
	patience time.Duration
	last     atomic.Pointer[time.Time]
}

// NewUse returns the use of a new stream, which counts as idle after so long without traffic.
func NewUse(patience time.Duration) *Use {
	u := &Use{patience: patience}
	u.Note(pingBytes + 1)
	return u
}

// Note is told the size of each piece that the stream carries.
func (u *Use) Note(bytes int) {
	if bytes > pingBytes {
		u.last.Store(new(time.Now()))
	}
}

// idlest returns the place that has been idle for longest among those that are in the way of t, or nil. The lock is held.
//
// SPEC: A full relay ends the circuit that has carried only pings for longest, if that is 10 seconds or more.
func (g *Gate) idlest(t *ticket) (found *ticket) {
	ofPeer, ofSubnet := g.by[t.peer] >= g.perPeer, len(g.from[t.source]) >= g.perSubnet
	if t.use == nil || !ofPeer && !ofSubnet && g.total < g.inAll {
		return nil
	}
	longest := t.use.patience
	for source, some := range g.from {
		for _, other := range some {
			if other.use == nil || ofPeer && other.peer != t.peer || ofSubnet && source != t.source {
				continue
			}
			if idle := time.Since(*other.use.last.Load()); idle >= longest {
				found, longest = other, idle
			}
		}
	}
	return found
}
