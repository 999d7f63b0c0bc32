package p2p

import (
	"math"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
)

// Life returns when a byte last came from a node, and by when what was sent to it arrives at a fair rate.
// While a node behind relays is being dialled, their bytes count as its own. It needs Config.Expects.
func (h *Host) Life(node ident.PublicKey) (heard, due time.Time) {
	p, err := peerOf(node)
	if err != nil {
		return heard, due
	}
	if heard, due = h.traffic.Life(p); !heard.IsZero() || h.host.Network().Connectedness(p) == network.Connected {
		return heard, due
	}
	for _, a := range h.addrsOf(p, node) {
		if relay, _, ok := splitCircuit(a); ok {
			if at, _ := h.traffic.Life(relay); at.After(heard) {
				heard = at
			}
		}
	}
	return heard, due
}

// Lag returns how much later than usual a node's answers may come. Only its own round trips count, so a slow node
// makes no client wait for a dead one. It needs Config.Expects.
func (h *Host) Lag(node ident.PublicKey) time.Duration {
	p, err := peerOf(node)
	if err != nil {
		return 0
	}
	listed, measured := h.listedTrip(node), max(h.traffic.Lag(p), pace.LagOf(h.tripTo(p)))
	isDisproved := h.admitted(p) && measured < pace.LagOf(slowTrip)
	if isDisproved {
		return measured
	}
	return max(measured, pace.LagOf(listed)) // a full queue varies, so the next round trip may be longer than the last
}

// Probe greets a node in the background, so that one that is alive sends something.
func (h *Host) Probe(node ident.PublicKey) {
	if p, err := peerOf(node); err == nil {
		h.work.run(func() { _, _ = h.greet(h.alive, p, math.MinInt64) })
	}
}

// Greeted returns the nodes that have said hello on a connection that is still open, in the order of their keys.
func (h *Host) Greeted() (out []Node) {
	for _, key := range h.nodes.keys() {
		if p, err := peerOf(key); err == nil {
			if e, ok := h.greeted(p, key); ok {
				out = append(out, e.Node)
			}
		}
	}
	return out
}

// HasAddress reports whether a node can be dialled without asking another.
func (h *Host) HasAddress(node ident.PublicKey) bool {
	p, err := peerOf(node)
	return err == nil && len(h.addrsOf(p, node)) > 0
}
