package p2p

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// askedForLife is how many nodes are asked whether the network is in reach.
const askedForLife = 16

// Sent returns how many bytes have left this machine. What its buffers may still hold is
// not counted, so that the first half MiB of each connection is missing.
func (h *Host) Sent() int64 { return h.traffic.Sent() }

// Written returns how many bytes connections have taken, including what is still in buffers.
func (h *Host) Written() int64 { return h.traffic.Written() }

// Received returns how many bytes have come from other nodes.
func (h *Host) Received() int64 { return h.traffic.Received() }

// InReach reports whether anything comes from any node: from those that are asked now, or
// from others meanwhile. A single node on this machine does not count, once another machine has answered.
// It takes a few seconds at most, and no time where a node answers.
// Connections on which nothing has come for long are closed, so that the next question goes
// over new ones: an old one may wait for minutes before it tries again.
func (h *Host) InReach(ctx context.Context) bool {
	done := h.life.DoChan("", func() (any, error) { // one at a time: none closes what another has just opened
		if !h.work.begin() {
			return false, nil
		}
		defer h.work.end()
		return h.anyAnswers(h.alive), nil
	})
	select {
	case r := <-done:
		return r.Val.(bool)
	case <-ctx.Done():
		return false
	}
}

// Stretch returns how much longer than usual an answer may take now, because the line is slow.
func (h *Host) Stretch() time.Duration { return h.trips.Stretch() }

// Silent returns how long nothing has come from any node that counts for InReach.
func (h *Host) Silent() time.Duration { return h.traffic.Silent() }

func (h *Host) anyAnswers(ctx context.Context) bool {
	ctx, cancel := h.trips.Within(ctx, h.timing.reach+h.timing.hello)
	defer cancel()
	whom := slices.DeleteFunc(h.drawn(), h.traffic.IsLoneNode)
	whom = whom[:min(len(whom), askedForLife)]
	before := h.traffic.SignsOfLine()
	if h.traffic.Silent() > h.timing.stale {
		h.hangUp(whom)
	}
	answered := make(chan bool, len(whom))
	var group sync.WaitGroup
	defer group.Wait()
	defer cancel()
	for _, p := range whom {
		group.Go(func() {
			_, err := h.greet(ctx, p, time.Nanosecond)
			answered <- err == nil && !h.traffic.IsLoneNode(p) // it may have been met only now
		})
	}
	tick := time.NewTicker(h.timing.hello / 20)
	defer tick.Stop()
	alive := false
	for left := len(whom); left > 0 && !alive; {
		select {
		case ok := <-answered:
			alive = ok
			left--
		case <-tick.C:
			alive = h.traffic.SignsOfLine() > before
		}
	}
	return alive || h.traffic.SignsOfLine() > before
}

// hangUp closes the connections to nodes.
func (h *Host) hangUp(nodes []peer.ID) {
	for _, p := range nodes {
		if h.host.Network().Connectedness(p) == network.Connected {
			_ = h.host.Network().ClosePeer(p)
		}
	}
}
