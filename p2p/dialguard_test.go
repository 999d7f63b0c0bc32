package p2p

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

func TestScopes(t *testing.T) {
	for text, want := range map[string]scope{
		"0.0.0.0": nowhere, "::": nowhere, "224.0.0.1": nowhere, "ff02::1": nowhere, "255.255.255.255": nowhere, "240.0.0.1": nowhere, "::ffff:0.0.0.0": nowhere,
		"127.0.0.1": loopback, "127.9.9.9": loopback, "::1": loopback, "::ffff:127.0.0.1": loopback, "64:ff9b::7f00:1": loopback, "::7f00:1": loopback, "2002:7f00:1::": loopback,
		"168.63.129.16": linkLocal, "168.63.129.17": public,
		"100.100.100.200": linkLocal, "::ffff:100.100.100.200": linkLocal, "100.100.100.201": private, "fd00:ec2::254": linkLocal, "fd00:ec2::255": private,
		"169.254.169.254": linkLocal, "fe80::1": linkLocal, "fe80::1%eth0": linkLocal, "::ffff:169.254.169.254": linkLocal, "64:ff9b::a9fe:a9fe": linkLocal,
		"10.0.0.1": private, "172.16.0.1": private, "192.168.1.1": private, "100.64.0.1": private, "fd00::1": private, "fec0::1": private, "::ffff:10.0.0.1": private, "2002:a00:1::": private,
		"203.0.113.1": public, "2001:db8::1": public, "64:ff9b::cb00:7101": public,
	} {
		if got := scopeOf(netip.MustParseAddr(text)); got != want {
			t.Errorf("%s has scope %d, not %d", text, got, want)
		}
	}
	if scopeOf(netip.Addr{}) != nowhere {
		t.Error("no address is somewhere")
	}
}

// place is both ends of a connection, as values; of this one, unless it is said, another
// address than any in the tests.
type place struct{ remote, local ma.Multiaddr }

func (p place) LocalMultiaddr() ma.Multiaddr {
	if p.local == nil {
		return ma.StringCast("/ip4/192.0.2.99/tcp/4710")
	}
	return p.local
}
func (p place) RemoteMultiaddr() ma.Multiaddr { return p.remote }

func at(t testing.TB, ip string, port int) ma.Multiaddr {
	t.Helper()
	version := "ip4"
	if netip.MustParseAddr(ip).Is6() {
		version = "ip6"
	}
	a, err := ma.NewMultiaddr(fmt.Sprintf("/%s/%s/tcp/%d", version, ip, port))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// guardAt is a guard without a network, at a time that the test sets.
func guardAt(now *time.Time) *dialGuard {
	g := newDialGuard(newDirectory(), defaultTiming())
	g.now = func() time.Time { return *now }
	return g
}

func newPeer(t testing.TB) peer.ID {
	t.Helper()
	p, err := peerOf(newKey(t).Public())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// Who is seen outside cannot send others into their own networks; who is seen inside is
// dialled inside. Nothing here opens a connection.
func TestClaimedAddressesOfPeers(t *testing.T) {
	claims := []string{"127.0.0.1", "::1", "169.254.169.254", "fe80::1", "10.0.0.1", "fd00::1", "100.64.0.1", "203.0.113.9", "2001:db8::9", "0.0.0.0", "64:ff9b::a00:1"}
	for seen, want := range map[string][]string{
		"203.0.113.1": {"203.0.113.9", "2001:db8::9"},
		"2001:db8::1": {"203.0.113.9", "2001:db8::9"},
		"192.168.1.1": {"10.0.0.1", "fd00::1", "100.64.0.1", "203.0.113.9", "2001:db8::9", "64:ff9b::a00:1"},
		"127.0.0.1":   {"127.0.0.1", "::1", "169.254.169.254", "fe80::1", "10.0.0.1", "fd00::1", "100.64.0.1", "203.0.113.9", "2001:db8::9", "64:ff9b::a00:1"},
	} {
		now := time.Now()
		g, p, unseen := guardAt(&now), newPeer(t), newPeer(t)
		g.InterceptSecured(network.DirInbound, p, place{remote: at(t, seen, 999)})
		allowed := func(who peer.ID) (out []string) {
			for _, ip := range claims {
				if g.InterceptAddrDial(who, at(t, ip, 4710)) {
					out = append(out, ip)
				}
				now = now.Add(time.Hour)
			}
			return out
		}
		if got := allowed(p); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("seen at %s: %v are dialled, not %v", seen, got, want)
		}
		if got := allowed(unseen); fmt.Sprint(got) != "[203.0.113.9 2001:db8::9]" {
			t.Errorf("%v are dialled before any node was seen", got)
		}
		g.admitted(p)
		if got := allowed(unseen); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("with a node at %s: %v are dialled of a peer that was not seen", seen, got)
		}
		var all []ma.Multiaddr
		for _, ip := range claims {
			all = append(all, at(t, ip, 4710))
		}
		if got := g.claims(p, all); len(got) != len(want) {
			t.Errorf("seen at %s: %v are believed", seen, got)
		}
	}
}

// What an operator has typed is dialled, wherever it is.
func TestConfiguredAddressesAreDialled(t *testing.T) {
	now := time.Now()
	g, p := guardAt(&now), newPeer(t)
	key, err := keyOf(p)
	if err != nil {
		t.Fatal(err)
	}
	g.InterceptSecured(network.DirInbound, p, place{remote: at(t, "203.0.113.1", 999)})
	g.nodes.learn(key, []string{"/ip4/10.0.0.1/tcp/4710", "/dns4/node.example/tcp/4711"})
	g.nodes.put(Node{Certificate: ledger.NodeCertificate{Node: key}, Addrs: []string{"/ip4/10.0.0.3/tcp/4712"}}, "", now)
	for _, c := range []struct {
		ip   string
		port int
		want bool
	}{{"10.0.0.1", 4710, true}, {"10.0.0.2", 4711, true}, {"10.0.0.1", 22, false}, {"10.0.0.3", 4712, false}} {
		for range 3 {
			if got := g.InterceptAddrDial(p, at(t, c.ip, c.port)); got != c.want {
				t.Errorf("%s port %d is dialled: %v", c.ip, c.port, got)
			}
		}
	}
	if g.InterceptAddrDial(newPeer(t), at(t, "10.0.0.1", 4710)) {
		t.Error("another peer is dialled where this one was configured")
	}
}

// A name that was typed is dialled wherever it leads, and is nothing but a name until then:
// whoever answers for a name that a peer claims may take his time.
func TestConfiguredNamesAreDialled(t *testing.T) {
	now := time.Now()
	g, p := guardAt(&now), newPeer(t)
	key, err := keyOf(p)
	if err != nil {
		t.Fatal(err)
	}
	name := ma.StringCast("/dns4/localhost/tcp/4710")
	if at, isIP := endpoint(name); isIP {
		t.Errorf("%s was looked up: %s", name, at)
	}
	g.nodes.learn(key, []string{name.String()})
	for _, ip := range []string{"127.0.0.1", "10.0.0.1"} {
		if !g.InterceptAddrDial(p, at(t, ip, 4710)) {
			t.Errorf("%s is not dialled, to which a configured name leads", ip)
		}
	}
}

// Nodes behind one router that know only a node outside find each other inside by its word,
// where they listen as that one does; nothing else inside is dialled, and nothing there of others.
func TestNodesInsideWithABootstrapNodeOutside(t *testing.T) {
	now := time.Now()
	g, outside, inside := guardAt(&now), newPeer(t), newPeer(t)
	bootstrap := at(t, "203.0.113.1", 4710)
	g.expect([]ma.Multiaddr{bootstrap})
	g.InterceptSecured(network.DirOutbound, outside, place{remote: bootstrap, local: at(t, "192.168.1.2", 999)})
	g.admitted(outside)
	if a := at(t, "192.168.1.3", 4710); g.InterceptAddrDial(inside, a) || len(g.claims(inside, []ma.Multiaddr{a})) > 0 {
		t.Errorf("%s is dialled of a node that may be anywhere", a)
	}
	g.isBeside(inside)
	for _, c := range []struct {
		ip   string
		port int
		want bool
	}{{"192.168.1.3", 4710, true}, {"192.168.1.3", 4712, true}, {"192.168.1.3", 22, false}, {"192.168.1.3", 6379, false}, {"127.0.0.1", 4710, false}, {"169.254.169.254", 4710, false}} {
		a := at(t, c.ip, c.port)
		if got := len(g.claims(inside, []ma.Multiaddr{a})) == 1; got != c.want {
			t.Errorf("%s is believed: %v", a, got)
		}
		if got := g.InterceptAddrDial(inside, a); got != c.want {
			t.Errorf("%s is dialled: %v", a, got)
		}
	}
}

// Who comes from an address of this machine is on it: nodes that listen on loopback find
// each other, whichever address of the first one they were given.
func TestNodesOnOneMachine(t *testing.T) {
	for _, ip := range []string{"192.168.1.2", "203.0.113.1"} {
		now := time.Now()
		g, first, other := guardAt(&now), newPeer(t), newPeer(t)
		g.InterceptSecured(network.DirOutbound, first, place{remote: at(t, ip, 4710), local: at(t, ip, 999)})
		g.admitted(first)
		if !g.InterceptAddrDial(other, at(t, "127.0.0.1", 5000)) {
			t.Errorf("with a first node at %s another one on this machine is not dialled", ip)
		}
	}
}

// However many peers name one address, or one host, and however many one peer names:
// dials grow with the logarithm of time.
func TestClaimedAddressesAreNotFlooded(t *testing.T) {
	victim := func(i int) ma.Multiaddr { return at(t, "203.0.113.9", 1+i) }
	elsewhere := func(i int) ma.Multiaddr { return at(t, fmt.Sprintf("198.51.%d.%d", i/250, 1+i%250), 4710) }
	one := newPeer(t)
	for what, c := range map[string]struct {
		who   func() peer.ID
		where func(i int) ma.Multiaddr
		most  int
	}{
		"one address": {func() peer.ID { return newPeer(t) }, func(int) ma.Multiaddr { return victim(0) }, 45},
		"one host":    {func() peer.ID { return newPeer(t) }, victim, dialsPerHost + 45},
		"one peer":    {func() peer.ID { return one }, elsewhere, dialsPerPeer + 45},
	} {
		now, dials := time.Now(), 0
		g := guardAt(&now)
		for i := range 3600 {
			if g.InterceptAddrDial(c.who(), c.where(i)) {
				dials++
			}
			now = now.Add(time.Second)
		}
		if dials > c.most || dials == 0 {
			t.Errorf("%s is dialled %d times in an hour", what, dials)
		}
	}
}

// A peer that answers is free again, and one at the address that it was seen at always is.
func TestProvedAddressesAreFree(t *testing.T) {
	now := time.Now()
	g, p, a := guardAt(&now), newPeer(t), at(t, "203.0.113.9", 4710)
	if !g.InterceptAddrDial(p, a) {
		t.Error("a first attempt is held back")
	}
	for range dialsPerAddr - 1 {
		if !g.InterceptAddrDial(newPeer(t), a) {
			t.Error("a node that took the place of others is held back")
		}
	}
	if g.InterceptAddrDial(newPeer(t), a) {
		t.Error("it is dialled again for ever more peers")
	}
	g.InterceptSecured(network.DirOutbound, p, place{remote: a})
	for range 100 {
		if !g.InterceptAddrDial(p, a) {
			t.Fatal("it is not dialled where it was seen")
		}
	}
	if !g.InterceptAddrDial(newPeer(t), a) {
		t.Error("its address is still held back")
	}
	for range maxWatched + 10 {
		forgetOne(g.seen, peer.ID(fmt.Sprint(len(g.seen))))
		g.seen[peer.ID(fmt.Sprint(len(g.seen)))] = sighting{}
	}
	if len(g.seen) > maxWatched {
		t.Errorf("%d peers are remembered", len(g.seen))
	}
}

// A node that was down for long is found at any of its addresses, however many of them lead
// nowhere: libp2p asks for all of them each time, in the same order.
func TestEveryAddressHasItsTurn(t *testing.T) {
	now := time.Now()
	g, p := guardAt(&now), newPeer(t)
	var addrs []ma.Multiaddr
	for i := range 12 { // bridges to containers
		addrs = append(addrs, at(t, fmt.Sprintf("172.%d.0.1", 17+i), 4710))
	}
	addrs = append(addrs, at(t, "203.0.113.9", 4710))
	g.expect(addrs[:1])
	g.isBeside(p)
	last := now
	for range 24 * 60 {
		for _, a := range addrs {
			if g.InterceptAddrDial(p, a) && a.Equal(addrs[len(addrs)-1]) {
				last = now
			}
		}
		if gap := now.Sub(last); gap > 2*g.wait.retryMax {
			t.Fatalf("its last address is not dialled for %s", gap)
		}
		now = now.Add(time.Minute)
	}
}

// After a day of failed dials, a host that tries as seldom as it may still dials a claimed address every five minutes.
func TestLongOutageKeepsFiveMinutes(t *testing.T) {
	now := time.Now()
	g, p, last := guardAt(&now), newPeer(t), now
	for range 24 * 60 {
		if gap := now.Sub(last); gap >= 5*time.Minute {
			t.Fatalf("it is not dialled for %s", gap)
		}
		if g.InterceptAddrDial(p, at(t, "203.0.113.9", 4710)) {
			last = now
		}
		now = now.Add(defaultTiming().retryMax)
	}
}

// However many invented peers are said to be where a node is, and of whatever operator: it is
// dialled once its certificate is known.
func TestNobodyUsesUpTheAttemptsOfOthers(t *testing.T) {
	now := time.Now()
	g, a := guardAt(&now), at(t, "203.0.113.9", 4710)
	certified := func(operator ident.PublicKey) peer.ID {
		p := newPeer(t)
		key, err := keyOf(p)
		if err != nil {
			t.Fatal(err)
		}
		g.nodes.put(Node{Certificate: ledger.NodeCertificate{Node: key, Operator: operator}}, "", now)
		return p
	}
	liar, honest := newKey(t).Public(), newKey(t).Public()
	node, dials, lies := certified(honest), 0, 0
	for range 60 {
		for i := range 20 {
			who := newPeer(t)
			if i%2 == 0 {
				who = certified(liar)
			}
			if g.InterceptAddrDial(who, a) {
				lies++
			}
		}
		if g.InterceptAddrDial(node, a) {
			dials++
		}
		now = now.Add(time.Minute)
	}
	if dials < 6 || lies > 80 {
		t.Errorf("in an hour the node is dialled %d times, and for others %d times", dials, lies)
	}
}
