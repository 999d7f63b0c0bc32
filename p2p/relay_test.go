package p2p

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/admit"
)

func asRelay() option {
	return func(c *Config, _ *timing) { c.Relay = func() bool { return true } }
}

// unhurried gives each dial the time that a starved machine needs.
func unhurried() option {
	return withTiming(func(t *timing) { t.dial, t.prove = patience, patience })
}

// hidden starts a node that cannot be dialled and echoes, and waits until it has so many relays and they know it.
func hidden(t *testing.T, want int, relays ...*Host) *Host {
	t.Helper()
	opts := []option{withAnnounce(deadAddr(t)), unhurried(), asRelay()}
	for _, r := range relays {
		opts = append(opts, withBootstrap(r.Addrs()...))
	}
	h := start(t, opts...)
	h.Handle("echo/1", func(_ context.Context, s Stream) { io.Copy(s, s) })
	h.UseRelays(true)
	settled(t, h, want, relays...)
	return h
}

func settled(t *testing.T, h *Host, want int, relays ...*Host) {
	t.Helper()
	until(t, "reservations", func() bool {
		n := 0
		for _, r := range relays {
			if slices.Contains(r.Relaying(), h.ID()) && slices.Contains(h.Relays(), r.ID()) {
				n++
			}
		}
		return n == want
	})
}

// echoes sends size bytes to a node and reads them back.
func echoes(t *testing.T, from, to *Host, size int) {
	t.Helper()
	s, err := from.Open(t.Context(), to.ID(), "echo/1")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	sent := bytes.Repeat([]byte{7}, size)
	go func() { s.Write(sent); s.CloseWrite() }()
	if got, err := io.ReadAll(s); err != nil || !bytes.Equal(got, sent) {
		t.Fatalf("%d of %d bytes came back: %v", len(got), size, err)
	}
	if moved := s.(*stream).Moved(); moved < int64(size) {
		t.Errorf("the connection has moved %d bytes", moved)
	}
}

// A client that knows only a relay finds the node behind it, and moves more than libp2p's relays allow
// by default. The relay counts the bytes; the client counts them once.
func TestThroughARelay(t *testing.T) {
	var relayed atomic.Int64
	r := start(t, asRelay(), unhurried(), func(c *Config, _ *timing) {
		c.Relayed = func(_ context.Context, n int) error { relayed.Add(int64(n)); return nil }
	})
	shop := hidden(t, 1, r)
	c := start(t, asClient(), unhurried(), withBootstrap(r.Addrs()...))
	const size = 1 << 20
	echoes(t, c, shop, size)
	if got := c.PathTo(shop.ID()); got != PathRelayed || c.PathTo(r.ID()) != PathDirect {
		t.Errorf("the path is %q", got)
	}
	if relayed.Load() < 2*size || c.Written() > 3*size/2 {
		t.Errorf("the relay counted %d bytes, and the client wrote %d", relayed.Load(), c.Written())
	}
	n, err := c.Greet(t.Context(), shop.ID())
	if err != nil || !slices.Equal(n.Relays(), []ident.PublicKey{r.ID()}) || n.Relay || n.Source != admit.UnknownSource {
		t.Errorf("the node is %+v, %v", n, err)
	}
	if direct := strings.Join(slices.Concat(n.Addrs, shop.Addrs(), c.Told(n.Via), Portable(shop.Dialable())), " "); strings.Contains(direct, "circuit") {
		t.Errorf("earlier programs would read %s", direct)
	}
	if got := shop.Source(c.ID()); got != "127.0.0.0/24" {
		t.Errorf("the caller comes from %q", got)
	}
	invited := start(t, asClient(), unhurried(), withBootstrap(shop.Dialable()[0]))
	echoes(t, invited, shop, 1)
	until(t, "a greeting", func() bool { // claims on loopback count only once the relay has been greeted
		invited.greet(t.Context(), shop.host.ID(), time.Nanosecond)
		return invited.At(shop.ID()) == shop.Dialable()[0]
	})
}

// A relayed node is judged by a new circuit, by its relay as by others, and never counts as open.
func TestRelayedNodeIsJudgedByANewCircuit(t *testing.T) {
	var on atomic.Bool
	on.Store(true)
	r := start(t, unhurried(), func(c *Config, _ *timing) { c.Relay = on.Load })
	shop := hidden(t, 1, r)
	other := start(t, unhurried(), withBootstrap(r.Addrs()...))
	echoes(t, other, shop, 1)
	if _, err := other.Greet(t.Context(), shop.ID()); err != nil {
		t.Fatal(err)
	}
	for _, judge := range []*Host{r, other} {
		if err := judge.Dialled(t.Context(), shop.ID(), 0); err != nil {
			t.Error(err)
		}
	}
	if got, err := shop.DialBack(t.Context(), r.ID(), []uint16{portOf(t, shop)}); err != nil || !got.Relayed || got.Reached || !got.Missed {
		t.Errorf("it is told %+v, %v", got, err)
	}
	on.Store(false)
	if err := other.Dialled(t.Context(), shop.ID(), 0); !errors.Is(err, ErrUnreachable) {
		t.Error("with an old circuit alone:", err)
	}
}

// Two relays are of two operators, a lost one is replaced, and two nodes behind relays reach each other.
func TestRelaysAreReplaced(t *testing.T) {
	relays := cluster(t, 3, asRelay(), unhurried())
	shop := hidden(t, 2, relays...)
	lost := slices.IndexFunc(relays, func(r *Host) bool { return slices.Contains(shop.Relays(), r.ID()) })
	relays[lost].Close()
	relays = slices.Delete(relays, lost, lost+1)
	settled(t, shop, 2, relays...)
	second := hidden(t, 2, relays...)
	if _, err := second.greet(t.Context(), relays[0].host.ID(), time.Nanosecond); err != nil {
		t.Fatal(err)
	}
	echoes(t, second, shop, 1)
	if got := second.PathTo(shop.ID()); got != PathRelayed {
		t.Errorf("the path is %q", got)
	}
	if _, err := second.DialBack(t.Context(), shop.ID(), []uint16{1}); !errors.Is(err, ErrRefused) {
		t.Error("a port probe over a circuit:", err)
	}
	shop.UseRelays(false)
	settled(t, shop, 0, relays...)
}

func TestOneRelayOfEachOperator(t *testing.T) {
	relays := cluster(t, 2, asRelay(), unhurried())
	h := start(t, unhurried(), withBootstrap(slices.Concat(relays[0].Addrs(), relays[1].Addrs())...))
	until(t, "both are known", func() bool { return h.admitted(relays[0].host.ID()) && h.admitted(relays[1].host.ID()) })
	first := h.dials.known(relays[0].host.ID()).Certificate.Operator
	held := map[peer.ID]reservation{newPeer(t): {operator: first}}
	until(t, "a second relay", func() bool {
		c := relayChoice{h: h, order: []peer.ID{relays[0].host.ID(), relays[1].host.ID()}, chosen: held, attempts: map[peer.ID]attempt{}}
		return c.take(func(e entry) bool { return e.Relay })
	})
	if _, ok := held[relays[1].host.ID()]; !ok {
		t.Errorf("reserved at %v", held)
	}
}

// Clients and nodes that are not let in get no reservation, and neither does any node from one that is relayed.
func TestWhoMayReserve(t *testing.T) {
	stranger := newKey(t)
	r := start(t, asRelay(), unhurried(), func(c *Config, _ *timing) {
		c.Admit = func(cert ledger.NodeCertificate) error {
			if cert.Node == stranger.Public() {
				return ErrAdmission
			}
			return nil
		}
	})
	reserve := func(opts ...option) error {
		h := start(t, append(opts, unhurried(), withBootstrap(r.Addrs()...))...)
		_, err := client.Reserve(t.Context(), h.host, peer.AddrInfo{ID: r.host.ID()})
		return err
	}
	if err := reserve(); err != nil {
		t.Error("an admitted node:", err)
	}
	if reserve(asClient()) == nil || reserve(withKey(stranger)) == nil {
		t.Error("a client or a stranger has reserved")
	}
	if r.UseRelays(true); reserve() == nil {
		t.Error("a node that needs relays is one")
	}
}

// The guard is asked here without a network: nothing is dialled.
func TestCircuitsAimAtNoPrivateAddress(t *testing.T) {
	now := time.Now()
	g, p, relay := guardAt(&now), newPeer(t), newPeer(t)
	through := func(ip string, port int) ma.Multiaddr {
		return at(t, ip, port).Encapsulate(ma.StringCast("/p2p/" + relay.String() + circuitSuffix))
	}
	for _, dir := range []network.Direction{network.DirInbound, network.DirOutbound} {
		g.InterceptSecured(dir, p, place{remote: through("127.0.0.1", 4710)})
	}
	if _, proved := g.proofs.get(p); proved || len(g.seen) > 0 {
		t.Error("a circuit counts as a sighting or a direct dial")
	}
	for ip, want := range map[string]bool{"203.0.113.5": true, "192.168.1.1": false, "127.0.0.1": false} {
		if got := g.InterceptAddrDial(p, through(ip, 4710)); got != want {
			t.Errorf("a relay at %s is dialled: %v", ip, got)
		}
	}
	if a := through("203.0.113.5", 4710); g.InterceptAddrDial(relay, a) || g.InterceptAddrDial(p, a.Encapsulate(a)) {
		t.Error("a relay is dialled through itself or another one")
	}
	if in, out := admit.SourceOfConn(place{remote: through("198.51.100.0", 0)}), admit.SourceOfConn(place{remote: through("198.51.100.7", 4710)}); in != "198.51.100.0/24" || out == in {
		t.Errorf("a caller counts to %q, and a node behind a relay to %q", in, out)
	}
	for named, want := range map[string]string{"198.51.100.0": "198.51.100.0", "127.0.0.0": "0.0.0.0", "192.168.1.0": "0.0.0.0"} {
		if got := callerOf([][]byte{at(t, named, 0).Bytes()}, at(t, "203.0.113.5", 4710)); got.String() != want {
			t.Errorf("a caller that is said to be at %s counts as %s", named, got)
		}
	}
}

func TestAPunchIsNoProof(t *testing.T) {
	now := time.Now()
	g, p := guardAt(&now), newPeer(t)
	g.port.made[netip.MustParseAddrPort("203.0.113.5:50000")] = true
	g.InterceptSecured(network.DirOutbound, p, place{remote: at(t, "203.0.113.5", 50000), local: at(t, "192.168.1.2", int(g.port.number))})
	if _, proved := g.proofs.get(p); proved {
		t.Error("the node counts as dialled")
	}
	dead := netip.MustParseAddrPort(strings.NewReplacer("/ip4/", "", "/tcp/", ":").Replace(deadAddr(t)))
	if _, err := g.port.punch(t.Context(), "tcp4", dead); !errors.Is(err, errNotOffered) {
		t.Error("an address that was not offered:", err)
	}
}

func TestAPortHasOneListener(t *testing.T) {
	h, key := start(t), newKey(t)
	_, err := New(t.Context(), Config{Key: key, Network: testNetwork, Certificate: certify(t, key.Public(), nil), Listen: h.claims()})
	if err == nil || !strings.Contains(err.Error(), "listen on") {
		t.Error("a second node on the port:", err)
	}
}

func FuzzCircuitAddress(f *testing.F) {
	f.Add("/ip4/192.0.2.1/tcp/4710/p2p/" + newPeer(f).String() + "/p2p-circuit/p2p/" + newPeer(f).String())
	f.Add("/dns4/a.example/tcp/1/p2p/" + newPeer(f).String())
	f.Fuzz(func(t *testing.T, addr string) {
		portable := Portable([]string{addr})
		if CheckAddress(addr) != nil {
			return
		}
		if info, err := parseFull(portable); err != nil || len(info) != 1 || !hasForm(info[0].Addrs[0]) {
			t.Errorf("%q becomes %q: %v", addr, portable, err)
		}
	})
}

// What At returns becomes a bootstrap address, which the dial guard does not judge.
func TestClaimedNameOfARelayIsNotKept(t *testing.T) {
	h, relay, node := start(t), start(t), start(t)
	through := "/tcp/22/p2p/" + relay.host.ID().String() + "/p2p-circuit"
	named, numeric := "/dns4/inside.example"+through, "/ip4/127.0.0.1"+through
	if a := h.reachedAt(node.host.ID(), entry{Node: Node{Via: []string{named}}}); a != nil {
		t.Error(a)
	}
	if a := h.reachedAt(node.host.ID(), entry{Node: Node{Via: []string{named, numeric}}}); a.String() != numeric {
		t.Error(a)
	}
}
