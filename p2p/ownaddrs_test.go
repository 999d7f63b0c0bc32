package p2p

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/system/sockets"
)

// ownAt is what a host with these addresses of its own tells, at a time that the test sets.
func ownAt(now *time.Time, interfaces ...string) *ownAddrs {
	o := newOwnAddrs(sockets.System{}, nil, guardAt(now))
	o.now = func() time.Time { return *now }
	o.interfaces = func() (out []netip.Addr) {
		for _, ip := range interfaces {
			out = append(out, netip.MustParseAddr(ip))
		}
		return out
	}
	return o
}

// meet has a node be seen at an address.
func (o *ownAddrs) meet(t *testing.T, ip string) {
	p := newPeer(t)
	o.dials.InterceptSecured(network.DirInbound, p, place{remote: at(t, ip, 999)})
	o.dials.admitted(p)
}

// Private addresses stay in their network: who is outside is told none, and records have none as
// soon as a node outside is known. A network without public addresses works with private ones.
func TestWhatIsToldToWhom(t *testing.T) {
	now := time.Now()
	listening := []ma.Multiaddr{at(t, "127.0.0.1", 4710), at(t, "192.168.1.2", 4710), at(t, "203.0.113.5", 4710), at(t, "2001:db8::5", 4710)}
	o := ownAt(&now)
	for _, c := range []struct {
		seen       string // one node after the other
		told, each int    // to everybody, and to that node
	}{{"127.0.0.1", 4, 4}, {"192.168.1.3", 3, 3}, {"198.51.100.1", 2, 2}, {"192.168.1.4", 2, 3}} {
		o.meet(t, c.seen)
		p := newPeer(t)
		o.dials.InterceptSecured(network.DirInbound, p, place{remote: at(t, c.seen, 999)})
		if all, one := o.forAll(listening), o.forPeer(p, listening); len(all) != c.told || len(one) != c.each {
			t.Errorf("with a node at %s everybody is told %v, and that one %v", c.seen, all, one)
		}
	}
}

// However many bridges and tunnels a machine has, the address that others can use is among those
// that it tells, that are read, and that are remembered.
func TestAPublicAddressIsNeverCutOff(t *testing.T) {
	now := time.Now()
	var listening []ma.Multiaddr
	for i := range 40 {
		listening = append(listening, at(t, fmt.Sprintf("172.17.%d.1", i), 4710))
	}
	outside := at(t, "203.0.113.5", 4710)
	listening = append(listening, outside, ma.StringCast("/dns4/node.example/tcp/4710"))
	for what, got := range map[string][]string{
		"told":  formatAddrs(ownAt(&now).forAll(listening)),
		"heard": formatAddrs(plainAddrs(listening)),
	} {
		if len(got) != maxAddrs || !slices.Contains(got, outside.String()) || got[0] != "/dns4/node.example/tcp/4710" {
			t.Errorf("%s: %v", what, got)
		}
	}
}

// The address outside is the one at which several operators see a node. One alone is believed
// only where there is no other.
func TestOutsideAddressOfSeveralOperators(t *testing.T) {
	listening := []ma.Multiaddr{at(t, "192.168.1.2", 4710)}
	see := func(o *ownAddrs, ips ...string) {
		for _, ip := range ips {
			o.see(newKey(t).Public(), "", at(t, ip, 50000).String())
		}
	}
	for name, c := range map[string]struct {
		seen []string
		want string
	}{
		"nobody says":         {nil, ""},
		"the only other one":  {[]string{"203.0.113.5"}, "/ip4/203.0.113.5/tcp/4710"},
		"a liar among others": {[]string{"198.51.100.66", "203.0.113.5", "203.0.113.5"}, "/ip4/203.0.113.5/tcp/4710"},
		"each says another":   {[]string{"198.51.100.66", "203.0.113.5"}, ""},
		"an address inside":   {[]string{"127.0.0.1", "169.254.169.254"}, ""},
		"one of this machine": {[]string{"192.168.1.2", "192.168.1.2"}, ""},
		"a family not spoken": {[]string{"2001:db8::5", "2001:db8::5"}, ""},
	} {
		now := time.Now()
		o := ownAt(&now, "127.0.0.1", "192.168.1.2")
		o.meet(t, "198.51.100.1")
		see(o, c.seen...)
		if got := formatAddrs(o.forAll(listening)); len(got) > 1 || (len(got) == 1) != (c.want != "") || len(got) == 1 && got[0] != c.want {
			t.Errorf("%s: %v, want %q", name, got, c.want)
		}
	}
	now := time.Now()
	o := ownAt(&now)
	o.meet(t, "198.51.100.1")
	see(o, "203.0.113.5", "203.0.113.5", "203.0.113.5")
	now = now.Add(2 * observedFor)
	see(o, "203.0.113.77", "203.0.113.77")
	if got := formatAddrs(o.forAll(listening)); len(got) != 1 || got[0] != "/ip4/203.0.113.77/tcp/4710" {
		t.Errorf("after the provider has given another address: %v", got)
	}
	o.lead([]ma.Multiaddr{at(t, "203.0.113.77", 40001)})
	if got := formatAddrs(o.forAll(listening)); len(got) != 1 || got[0] != "/ip4/203.0.113.77/tcp/40001" {
		t.Errorf("with a router that passes another port on: %v", got)
	}
}

// Operators that are invented in one subnet take no node's outside address away, not even in a tie.
func TestOneSubnetDecidesNoOutsideAddress(t *testing.T) {
	listening := []ma.Multiaddr{at(t, "192.168.1.2", 4710)}
	for want, honest := range map[int][]string{1: {"one", "other"}, 2: {"one", "one"}} {
		now := time.Now()
		o := ownAt(&now, "192.168.1.2")
		o.meet(t, "198.51.100.1")
		for _, source := range honest {
			o.see(newKey(t).Public(), source, at(t, "203.0.113.5", 50000).String())
		}
		for i := range 50 {
			o.see(newKey(t).Public(), "invented", at(t, fmt.Sprint("198.51.100.", 1+i%10), 50000).String())
		}
		if got := formatAddrs(o.forAll(listening)); len(got) != want || !slices.Contains(got, "/ip4/203.0.113.5/tcp/4710") {
			t.Errorf("with honest operators in %v: %v", honest, got)
		}
	}
}

// What a node says to its neighbours alone they do not repeat to everybody, neither by the DHT
// nor in the hints of vaults.
func TestNeighboursAddressesAreNotRepeated(t *testing.T) {
	h, p := build(t), newPeer(t)
	inside, outside := at(t, "192.168.1.3", 4710), at(t, "203.0.113.5", 4710)
	h.host.Peerstore().AddAddrs(p, []ma.Multiaddr{inside, outside}, time.Hour)
	for _, c := range []struct {
		seen string
		want int
	}{{"192.168.1.9", 2}, {"198.51.100.1", 1}} {
		h.own.meet(t, c.seen)
		told := (&guard{h.host, h}).Peerstore().PeerInfo(p).Addrs
		if hint := h.Told([]string{inside.String(), outside.String()}); len(told) != c.want || len(hint) != c.want {
			t.Errorf("with a node at %s: %v, and in hints %v", c.seen, told, hint)
		}
	}
}
