package p2p

import (
	"context"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"

	"holdfast/p2p/rpc"
)

// soonIdle makes a node that gives circuits back soon, and that no other node can dial instead.
func soonIdle(t *testing.T) option {
	return func(c *Config, timing *timing) {
		c.Announce, timing.idle = []string{deadAddr(t)}, 40*time.Millisecond
	}
}

// fill takes all places of the subnet at a relay with streams that send nothing more.
func fill(t *testing.T, relay *Host) (places []network.Stream) {
	for range circuitsPerSubnet / circuitsOfOne {
		c := start(t, asClient(), unhurried(), withBootstrap(relay.Addrs()...))
		for range circuitsOfOne {
			s, err := c.host.NewStream(t.Context(), relay.host.ID(), proto.ProtoIDv2Hop)
			if err == nil {
				_, err = s.Write([]byte{0x80}) // the beginning of a request
			}
			if err != nil {
				t.Fatal(err)
			}
			places = append(places, s)
		}
	}
	until(t, "the relay has all streams", func() bool {
		n := 0
		for _, c := range relay.host.Network().Conns() {
			n += len(slices.DeleteFunc(c.GetStreams(), func(s network.Stream) bool { return s.Protocol() != proto.ProtoIDv2Hop }))
		}
		return n >= circuitsPerSubnet
	})
	return places
}

// A node gives back a circuit in spite of the idle stream of a pool, and learns from the relay whether the other is there.
func TestAnIdleCircuitIsGivenBack(t *testing.T) {
	r := start(t, asRelay(), unhurried())
	shop := hidden(t, 1, r)
	gate := rpc.NewGate(rpc.Limits{})
	shop.Handle("yes/1", func(ctx context.Context, s Stream) {
		gate.Serve(ctx, s, rpc.NewRefusals(), func(_ context.Context, x *rpc.Exchange, _ []byte) error { return x.Answer(map[string]int{"status": 0}) })
	})
	h := start(t, unhurried(), soonIdle(t), withBootstrap(r.Addrs()...), withTiming(func(t *timing) { t.fresh = time.Second / 4 }))
	pool := rpc.PoolTo(rpc.Over[Stream](h), shop.ID(), "yes/1", rpc.Limits{Keep: time.Hour}, nil)
	defer pool.Close()
	for range 3 {
		if err := pool.Do(t.Context(), func(c *rpc.Call) error { defer c.Settle(); return c.Ask(rpc.NewRefusals(), struct{}{}, nil) }); err != nil {
			t.Fatal(err)
		}
		if _, err := h.Greet(t.Context(), shop.ID()); err != nil {
			t.Fatal(err)
		}
		until(t, "the circuit is closed", func() bool { return h.Rests(shop.ID()) })
	}
	seen := h.dials.known(shop.host.ID()).Seen
	isUp := func() bool { nodes, _ := h.Some(t.Context(), 10); return names(nodes)[shop.ID()] }
	if until(t, "the node counts as up", isUp); !h.dials.known(shop.host.ID()).Seen.Equal(seen) {
		t.Error("a survey has opened a circuit")
	}
	shop.Close()
	until(t, "the node counts as down", func() bool { return !isUp() })
}

func TestANewStateReachesRestingNodes(t *testing.T) {
	r := start(t, asRelay(), unhurried())
	shop := hidden(t, 1, r)
	var state sync.Map
	h := start(t, unhurried(), soonIdle(t), withBootstrap(r.Addrs()...), func(c *Config, _ *timing) {
		c.State = func() (State, time.Time) { s, _ := state.LoadOrStore(0, Serving); return s.(State), time.Time{} }
	})
	echoes(t, h, shop, 1)
	if _, err := h.Greet(t.Context(), shop.ID()); err != nil {
		t.Fatal(err)
	}
	until(t, "the circuit is closed", func() bool { return h.Rests(shop.ID()) })
	state.Store(0, Draining)
	if err := h.Tell(t.Context()); err != nil || shop.dials.known(h.host.ID()).State != Draining {
		t.Error("the node was not told:", err)
	}
}

// A stream that waits for its answer keeps the circuit.
func TestAQuietStreamKeepsItsCircuit(t *testing.T) {
	r := start(t, asRelay(), unhurried())
	shop, other := hidden(t, 1, r), hidden(t, 1, r)
	h := start(t, unhurried(), soonIdle(t), withBootstrap(r.Addrs()...))
	s, err := h.Open(t.Context(), shop.ID(), "echo/1")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Reset()
	for range 2 { // twice the time after which a circuit is idle
		echoes(t, h, other, 1)
		until(t, "the other circuit is closed", func() bool { return !h.isConnected(other.host.ID()) })
	}
	s.Write([]byte{1})
	if _, err := io.ReadFull(s, make([]byte, 1)); err != nil {
		t.Error(err)
	}
}

// Callers that never give a circuit back, as those of earlier releases, have taken all places of the subnet.
func TestACallerWaitsAtAFullRelay(t *testing.T) {
	for name, yield := range map[string]time.Duration{"a caller leaves": time.Hour, "the relay ends an idle circuit": 100 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			r := start(t, asRelay(), unhurried(), withTiming(func(t *timing) { t.yield = yield }))
			shop := start(t, unhurried(), withBootstrap(r.Addrs()...), withAnnounce(deadAddr(t)), withTiming(func(t *timing) {
				t.retryMax = time.Hour // a renewal would hold a place for a moment
			}))
			shop.Handle("echo/1", func(_ context.Context, s Stream) { io.Copy(s, s) })
			shop.UseRelays(true)
			settled(t, shop, 1, r)
			full := fill(t, r)
			late := start(t, asClient(), unhurried(), withBootstrap(r.Addrs()...))
			var leaving sync.WaitGroup
			defer leaving.Wait()
			if yield == time.Hour {
				leaving.Go(func() {
					until(t, "a refusal", func() bool { return late.circuitUse.refusals.Load() > 0 })
					full[0].Reset()
				})
			}
			echoes(t, late, shop, 1)
		})
	}
}
