package admit

import (
	"context"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Gate counts what is going on, in all and for each peer, and turns away what is
// too much. It never makes anybody wait: a waiting stream holds memory too.
//
// Keys cost nothing, so the places are shared by where peers connect from.
//
// SPEC: When all streams are taken, the subnet with the most loses its newest to one that has at least two fewer.
type Gate struct {
	inAll, perPeer, perSubnet int

	mu    sync.Mutex
	total int
	by    map[peer.ID]int
	from  map[string][]*ticket // by source, the oldest first
}

// ticket is one place in a gate.
type ticket struct {
	peer   peer.ID
	source string
	evict  context.CancelFunc
	use    *Use // nil keeps the place however idle it is
}

// NewGate returns a gate with so many places in all, and for one peer.
func NewGate(inAll, perPeer int) *Gate {
	return &Gate{inAll: inAll, perPeer: perPeer, perSubnet: inAll + 1, by: make(map[peer.ID]int), from: make(map[string][]*ticket)}
}

// PerSubnet limits the places of one subnet even while others are free. It returns g, which is not in use yet.
func (g *Gate) PerSubnet(most int) *Gate {
	g.perSubnet = most
	return g
}

// Admit finds a place for a stream, or resets it as busy. If the place is lost later, the stream
// is reset the same way and stop is called. Leave may be called more than once.
func (g *Gate) Admit(s network.Stream, stop func()) (leave func(), ok bool) {
	return g.AdmitWhileUsed(s, stop, nil)
}

// AdmitWhileUsed is Admit for a stream that loses its place to a new one if it is idle and the gate is full.
func (g *Gate) AdmitWhileUsed(s network.Stream, stop func(), use *Use) (leave func(), ok bool) {
	busy := func() {
		s.ResetWithError(network.StreamResourceLimitExceeded)
		stop()
	}
	// A reset waits for a peer that reads nothing, so the stream that takes this place must not make it.
	place, lose := context.WithCancel(context.Background())
	t := &ticket{peer: s.Conn().RemotePeer(), source: SourceOfConn(s.Conn()), evict: lose, use: use}
	evicted, ok := g.enter(t)
	if !ok {
		busy()
		return nil, false
	}
	if evicted != nil {
		evicted.evict()
	}
	keep := context.AfterFunc(place, busy)
	return func() { keep(); g.leave(t) }, true
}

// Before puts the gate before a handler that ends with its stream.
func (g *Gate) Before(serve network.StreamHandler) network.StreamHandler {
	return func(s network.Stream) {
		if leave, ok := g.Admit(s, func() {}); ok {
			defer leave()
			serve(s)
		}
	}
}

// enter reports whether t gets a place, and whose that was if none was free.
func (g *Gate) enter(t *ticket) (evicted *ticket, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if evicted = g.idlest(t); evicted != nil {
		g.remove(evicted)
	}
	if g.by[t.peer] >= g.perPeer || len(g.from[t.source]) >= g.perSubnet {
		return nil, false
	}
	if g.total >= g.inAll {
		var most []*ticket
		for _, some := range g.from {
			if len(some) > len(most) {
				most = some
			}
		}
		if len(most) < len(g.from[t.source])+2 {
			return nil, false
		}
		evicted = most[len(most)-1]
		g.remove(evicted)
	}
	g.total++
	g.by[t.peer]++
	g.from[t.source] = append(g.from[t.source], t)
	return evicted, true
}

func (g *Gate) leave(t *ticket) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.remove(t)
}

// remove frees the place of t, if it still has one. The lock is held.
func (g *Gate) remove(t *ticket) {
	i := slices.Index(g.from[t.source], t)
	if i < 0 {
		return
	}
	if g.from[t.source] = slices.Delete(g.from[t.source], i, i+1); len(g.from[t.source]) == 0 {
		delete(g.from, t.source)
	}
	g.total--
	if g.by[t.peer]--; g.by[t.peer] == 0 {
		delete(g.by, t.peer)
	}
}
