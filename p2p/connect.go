package p2p

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// connect makes sure that there is a connection to a node, and seeks the node if the addresses at hand
// lead nowhere. Callers at the same time share one search. Each waits as long as its own context lets it.
func (h *Host) connect(ctx context.Context, p peer.ID) error {
	if h.isConnected(p) {
		return nil
	}
	key, err := keyOf(p)
	if err != nil {
		return err
	}
	tried := h.addrsOf(p, key) // before the dial, which misses an address that arrives meanwhile
	err = h.dialInTurn(ctx, p)
	if err == nil || errors.Is(err, errRelayFull) || ctx.Err() != nil {
		return err
	}
	h.nodes.fail(key, h.Now())
	over := h.seeking.DoChan(string(p), func() (any, error) {
		return h.seek(context.WithoutCancel(ctx), p, key, tried), nil
	})
	select {
	case found := <-over:
		if relayFull := found.Val.(bool); relayFull {
			return h.dialInTurn(ctx, p)
		}
	case <-ctx.Done():
	}
	if h.isConnected(p) {
		return nil
	}
	return err
}

// dialInTurn is dial, repeated for a while if the node's relay is full.
func (h *Host) dialInTurn(ctx context.Context, p peer.ID) error {
	for end := time.Now().Add(h.timing.room); ; {
		if err := h.dial(ctx, p); !errors.Is(err, errRelayFull) || ctx.Err() != nil || time.Now().After(end) {
			return err
		}
	}
}

func (h *Host) isConnected(p peer.ID) bool {
	return h.host.Network().Connectedness(p) == network.Connected
}

// seek asks the DHT where a node is, and dials it if that gives a new address. The last resort is a walk,
// since the record may be withheld or old. A node that was sought a moment ago is not sought again.
// It reports whether the node was found behind a relay that is full.
func (h *Host) seek(ctx context.Context, p peer.ID, key ident.PublicKey, tried []ma.Multiaddr) (relayFull bool) {
	if !h.work.begin() {
		return false
	}
	defer h.work.end()
	if !h.nodes.seek(key, h.Now(), h.timing.recent) {
		return false
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(h.alive, cancel)()
	defer h.dialling.begin(p, cancel)()
	if slices.ContainsFunc(h.circuitsOf(p), func(a ma.Multiaddr) bool { return !ma.Contains(tried, a) }) {
		h.approach(p) // the look-up may wait for a dead node
	}
	var bridges sync.WaitGroup
	bridges.Go(func() { h.askBridges(ctx) })
	defer bridges.Wait()
	_, _ = h.record(ctx, key) // even if it finds none, its hellos may have named a relay of p
	// The dial guard refuses a circuit through a private address until a node has been greeted there.
	isNew := func(a ma.Multiaddr) bool { return isCircuit(a) || !ma.Contains(tried, a) }
	if h.isConnected(p) || slices.ContainsFunc(h.addrsOf(p, key), isNew) {
		if err := h.dial(ctx, p); err == nil || errors.Is(err, errRelayFull) {
			return err != nil
		}
	}
	refusals := h.circuitUse.refusals.Load()
	h.walk(ctx)
	return h.circuitUse.refusals.Load() != refusals && h.needsCircuit(p)
}

// circuitsOf returns the circuit addresses that were heard of for p lately.
func (h *Host) circuitsOf(p peer.ID) []ma.Multiaddr {
	return ma.FilterAddrs(h.host.Peerstore().Addrs(p), isCircuit)
}

// addrsOf returns where a node is tried.
func (h *Host) addrsOf(p peer.ID, key ident.PublicKey) []ma.Multiaddr {
	e, _ := h.nodes.get(key)
	return slices.Concat(h.host.Peerstore().Addrs(p), parseAddrs(p, e.addrs()))
}

// errDialsQueued says that a dial has taken longer than one address may, so it was waiting behind others.
var errDialsQueued = errors.New("there was no time for all addresses")

// dial connects to a peer at the addresses that are known. It clears libp2p's backoff,
// because the directory already notes which nodes have failed.
func (h *Host) dial(ctx context.Context, p peer.ID) error {
	if h.isConnected(p) {
		return nil
	}
	info := peer.AddrInfo{ID: p}
	if key, err := keyOf(p); err == nil {
		e, _ := h.nodes.get(key)
		info.Addrs = slices.Concat(parseAddrs(p, e.addrs()), parseAddrs(p, h.circuitsTo(key)))
		if h.listedTrip(key) > 0 {
			defer h.trips.Insist()()
		}
	}
	if s, ok := h.host.Network().(*swarm.Swarm); ok {
		s.Backoff().Clear(p)
	}
	bounded, cancel := h.trips.Within(ctx, h.timing.reach)
	defer cancel()
	defer h.dialling.begin(p, cancel)()
	begun := time.Now()
	if err := h.connectTo(bounded, info); err != nil {
		if ctx.Err() == nil && errors.Is(bounded.Err(), context.Canceled) {
			return nil // see approach
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w (%w)", ErrUnreachable, ctx.Err())
		}
		if errors.Is(err, errRelayFull) {
			return fmt.Errorf("%w: %w", ErrUnreachable, errRelayFull)
		}
		if time.Since(begun) >= h.timing.dial {
			h.silences.note(p, h.Now())
		}
		if bounded.Err() != nil {
			return fmt.Errorf("%w: %w (%v)", ErrUnreachable, errDialsQueued, err)
		}
		return fmt.Errorf("%w (%v)", ErrUnreachable, err)
	}
	return nil
}
