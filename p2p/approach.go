package p2p

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
)

// This file holds what a host does when a hello names another way to a node: through the answering
// relay, or inside the same router. The node's usual addresses may lead nowhere for seconds.

// meetRelayed notes that some nodes are reached through a relay. It greets those that this host
// knows of, or looks for. A false name costs one refused circuit.
func (h *Host) meetRelayed(relay Node) {
	if len(relay.behind) == 0 {
		return
	}
	via := h.circuitsAt(relay)
	for _, key := range relay.behind {
		p, err := peerOf(key)
		if err != nil || key == h.ID() || key == relay.Certificate.Node || h.admitted(p) {
			continue
		}
		_, known := h.nodes.get(key)
		wanted := known || h.dialling.has(p)
		rests := h.nodes.namedBehind(key, relay.Certificate.Node) && h.rests(p)
		if isNew := h.noteWay(p, via); isNew && wanted && !rests {
			h.approach(p)
		}
	}
}

// noteWay stores addresses of p for a while, and reports whether one of them is new.
func (h *Host) noteWay(p peer.ID, addrs []ma.Multiaddr) (isNew bool) {
	before := h.host.Peerstore().Addrs(p)
	h.host.Peerstore().AddAddrs(p, addrs, peerstore.TempAddrTTL)
	return slices.ContainsFunc(addrs, func(a ma.Multiaddr) bool { return !ma.Contains(before, a) })
}

// approach dials and greets p in the background. Once connected, it ends the wait of earlier dials.
func (h *Host) approach(p peer.ID) {
	h.work.run(func() {
		err := h.dial(h.alive, p)
		if err == nil {
			h.dialling.stop(p)
			_, err = h.greet(h.alive, p, 0)
		}
		h.Log.Debug("node named in a hello", "node", p, "error", err)
	})
}

// dialling lists the dials and searches that are under way. The zero value is ready for use.
type dialling struct {
	mu  sync.Mutex
	all map[*context.CancelFunc]peer.ID
}

// begin notes a dial until end is called.
func (d *dialling) begin(p peer.ID, cancel context.CancelFunc) (end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.all == nil {
		d.all = make(map[*context.CancelFunc]peer.ID)
	}
	d.all[&cancel] = p
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.all, &cancel)
	}
}

func (d *dialling) has(p peer.ID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(d.all)), p)
}

func (d *dialling) stop(p peer.ID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for cancel, to := range d.all {
		if to == p {
			(*cancel)()
		}
	}
}
