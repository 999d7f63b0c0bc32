package p2p

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
)

// This file holds what a host tries before it lets a node count as gone.

// Insist tries all ways to some nodes that have not answered, and bears slow round trips meanwhile. It returns when
// each has answered a hello or failed, or the context ends. It reports whether any has answered.
func (h *Host) Insist(ctx context.Context, nodes []ident.PublicKey) bool {
	defer h.trips.Insist()()
	ctx, cancel := h.trips.Within(ctx, h.timing.walk)
	defer cancel()
	h.askRelays(ctx)
	answered := fan.Map(nodes, greetAtOnce, func(key ident.PublicKey) bool { return h.insistOn(ctx, key) })
	return slices.Contains(answered, true)
}

func (h *Host) insistOn(ctx context.Context, key ident.PublicKey) (answered bool) {
	p, err := peerOf(key)
	if err != nil {
		return false
	}
	if h.isConnected(p) {
		if answered = h.greetOrHangUp(ctx, p); answered || h.isConnected(p) {
			return answered
		}
	}
	h.nodes.forgetSeek(key)
	begun := time.Now()
	if h.connect(ctx, p) == nil {
		return h.greetOrHangUp(ctx, p)
	}
	if time.Since(begun) >= h.timing.dial {
		h.givenUp.note(p, time.Now())
	}
	return false
}

// connectUnlessGivenUp is connect, but does not wait long again for a node that Insist has just waited for.
//
// SPEC: For 30 seconds, a request waits only half a second for a node that stayed silent in that round. The dial goes on, so a later request finds a node that is back.
func (h *Host) connectUnlessGivenUp(ctx context.Context, p peer.ID) error {
	if h.isConnected(p) || time.Since(h.givenUp.of(p)) >= h.timing.recent {
		return h.connect(ctx, p)
	}
	if !h.dialling.has(p) {
		h.approach(p)
	}
	ctx, cancel := context.WithTimeout(ctx, h.timing.again)
	defer cancel()
	return h.dial(ctx, p)
}

// askRelays greets the connected relays anew in the background. Each names the nodes that it reaches now.
func (h *Host) askRelays(ctx context.Context) {
	asked := 0
	for _, n := range h.neighbours() {
		if n.Relay && asked < greetAtOnce {
			asked++
			h.work.run(func() { _, _ = h.greet(ctx, n.id, time.Nanosecond) })
		}
	}
}

// greetOrHangUp reports whether a connected node answers. It closes a silent connection, which hides the other ways:
// a circuit looks open for a minute after its relay has died.
func (h *Host) greetOrHangUp(ctx context.Context, p peer.ID) (answered bool) {
	conns, asked := h.host.Network().ConnsToPeer(p), time.Now()
	if _, err := h.greet(ctx, p, time.Nanosecond); err == nil || ctx.Err() != nil {
		return err == nil
	}
	for _, c := range conns {
		if meter := h.traffic.Over(c); meter != nil && !isNear(c) && meter.Silent() >= time.Since(asked) {
			_ = c.Close()
		}
	}
	return false
}
