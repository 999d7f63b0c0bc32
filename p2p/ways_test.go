package p2p

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
	"holdfast/ledger"
)

func TestWays(t *testing.T) {
	t.Parallel()
	const a4, a6, name = "/ip4/192.0.2.1/tcp/1", "/ip6/2001:db8::1/tcp/1", "/dns/a.example/tcp/1"
	const b4, c4, lan, local = "/ip4/192.0.2.2/tcp/1", "/ip4/192.0.2.3/tcp/1", "/ip4/10.0.0.1/tcp/1", "/ip4/127.0.0.1/tcp/1"
	node := func(proved string, addrs ...string) Node {
		key := newKey(t).Public()
		return Node{Certificate: ledger.NodeCertificate{Node: key, Operator: key}, Proved: proved, Addrs: addrs}
	}
	open, other := node(a4, name, a6, a4), node(b4, b4)
	via := JoinAddr(a4, open.Certificate.Node) + circuitSuffix
	behind, neighbour, half, second := node("", c4), node(lan, c4, lan), node(a4, a6, a4), node(c4, c4)
	behind.Via, neighbour.Via, half.Closed, second.Certificate.Operator = []string{via}, []string{via}, IPv6, other.Certificate.Operator
	for what, c := range map[string]struct {
		nodes, known []Node
		want         []string
	}{
		"closed ports come last":          {[]Node{behind, open}, nil, []string{a4, name, a6, via, c4}},
		"a relay is added":                {[]Node{behind}, []Node{open}, []string{a4, name, a6, via, c4}},
		"also one that has not answered":  {[]Node{behind}, nil, []string{a4, via, c4}},
		"a neighbour's door is not open":  {[]Node{neighbour, other}, nil, []string{b4, a4, via, c4, lan}},
		"a claim waits for what is known": {[]Node{node("", c4), other}, nil, []string{b4, c4}},
		"operators take turns":            {[]Node{other, second, open}, nil, []string{b4, a4, c4, name, a6}},
		"this machine's own node":         {[]Node{node(local, c4, lan, local)}, nil, []string{c4, lan, local}},
		"a closed family":                 {[]Node{half, other}, nil, []string{a4, b4, a6}},
	} {
		var got []string
		for _, w := range Ways(c.nodes, c.known) {
			if got = append(got, w.Addr); w.Circuit != (w.Addr == via) {
				t.Errorf("%s: %+v", what, w)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q", what, got)
		}
	}
	for what, c := range map[string]struct {
		nodes []Node
		want  bool
	}{
		"not their relay": {[]Node{behind, node(a4, a4)}, false}, "with a name": {[]Node{behind, open}, false},
		"two":     {[]Node{behind, other, {Certificate: open.Certificate}}, false},
		"at risk": {[]Node{behind, {Certificate: open.Certificate, Addrs: []string{a4}}}, true},
	} {
		if _, got := SoleEntrance(c.nodes); got != c.want {
			t.Errorf("%s: the sole entrance: %v", what, got)
		}
	}
}

// A line has room for the address of the default route, whatever bridges and temporary addresses a machine has.
func TestOwnLine(t *testing.T) {
	t.Parallel()
	now := time.Now()
	o, shop := ownAt(&now), at(t, "192.168.1.2", 4710)
	o.route([]netip.Addr{netip.MustParseAddr("192.168.1.2")})
	listening := []ma.Multiaddr{at(t, "127.0.0.1", 4710), shop}
	for i := range 20 {
		listening = append(listening, at(t, fmt.Sprintf("172.%d.0.1", 17+i%14), 4710), at(t, fmt.Sprint("2001:db8::", i+1), 4710))
	}
	if got := o.forLine(listening); len(got) != directInLine || got[1] != shop.String() || strings.Contains(fmt.Sprint(got), "127.") {
		t.Errorf("alone: %q", got)
	}
	o.meet(t, "198.51.100.1")
	operator := newKey(t).Public()
	o.see(operator, "", at(t, "203.0.113.5", 1).String())
	o.name = "shop.example"
	if got := o.forLine(listening); !slices.Contains(got, shop.String()) || !slices.Equal(got[:2], []string{"/dns/shop.example/tcp/4710", "/ip4/203.0.113.5/tcp/4710"}) {
		t.Errorf("seen from outside: %q", got)
	}
	o.see(newKey(t).Public(), "", at(t, "203.0.113.77", 1).String())
	o.part(operator)
	if got := o.forLine(listening); got[1] != "/ip4/203.0.113.77/tcp/4710" {
		t.Errorf("after the provider has given another address: %q", got)
	}
}

// Each node has its own order of relays, in which a subnet full of invented ones counts as one.
func TestNodesSpreadOverRelays(t *testing.T) {
	t.Parallel()
	h, first := &Host{nodes: newDirectory()}, map[string]int{}
	h.dials = newDialGuard(h.nodes, defaultTiming())
	for i := range 20 {
		key := ident.NewPrivateKey([32]byte{1, byte(i)}).Public()
		h.nodes.learn(key, nil)
		h.nodes.seenAt(key, fmt.Sprint(min(i, 3)))
	}
	for i := range 100 {
		h.Key = ident.NewPrivateKey([32]byte{byte(i)})
		first[h.dials.known(h.relayOrder()[0]).source]++
	}
	for source, n := range first {
		if n < 15 || n > 35 {
			t.Errorf("%d of 100 nodes begin with subnet %s of four", n, source)
		}
	}
}

// Nodes that have begun at the only relay move on when there are more, and give their places back.
func TestNodesMoveToTheirOwnRelays(t *testing.T) {
	relays := []*Host{start(t, asRelay(), unhurried())}
	h := hidden(t, 1, relays[0])
	for len(relays) < 4 {
		r := start(t, asRelay(), unhurried(), withBootstrap(relays[0].Addrs()...))
		if err := h.Learn(r.ID(), r.Addrs()); err != nil {
			t.Fatal(err)
		}
		until(t, "a greeting", func() bool { _, err := h.Greet(t.Context(), r.ID()); return err == nil })
		relays = append(relays, r)
	}
	until(t, "the first two of its order", func() bool {
		order := h.relayOrder()
		return !slices.ContainsFunc(relays, func(r *Host) bool {
			return slices.Contains(order[:relaysWanted], r.host.ID()) != slices.Contains(r.behind(), h.ID())
		})
	})
}

// A node that is open in one family is reached in the other through a relay that has both.
func TestRelayForTheOtherFamily(t *testing.T) {
	if !slices.Contains(addrsOf(sockets.System{})(), netip.IPv6Loopback()) {
		t.Skip("needs IPv6 on loopback")
	}
	const four, six = "/ip4/127.0.0.1/tcp/0", "/ip6/::1/tcp/0"
	for listen, claims := range map[string]int{four: 0, six: 1} {
		// Each round has its own relay, or the second node could find the first and choose that instead.
		r := start(t, asRelay(), unhurried(), withListen(four, six))
		h := start(t, asRelay(), unhurried(), withListen(listen), withBootstrap(r.Addrs()...))
		until(t, "a reservation", func() bool { return slices.Contains(r.behind(), h.ID()) && len(h.Relays()) == claims })
		c := start(t, asClient(), unhurried(), withBootstrap(r.Addrs()...))
		until(t, "circuits in both families", func() bool {
			c.greet(t.Context(), r.host.ID(), time.Nanosecond)
			return FamiliesOf(c.circuitsTo(h.ID())) == bothFamilies
		})
		if n, err := c.Greet(t.Context(), h.ID()); err != nil || !n.Relay {
			t.Errorf("at %s it offers to relay: %v, %v", listen, n.Relay, err)
		}
	}
}
