package p2p

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/dev/deadport"
)

// deadAddr is an address of this machine at which nobody listens.
func deadAddr(t testing.TB) string {
	t.Helper()
	a, err := multiaddrOf(deadport.New(t))
	if err != nil {
		t.Fatal(err)
	}
	return a.String()
}

// withAnnounce has a node say that it is elsewhere: others see it as one behind a router that
// lets nobody in.
func withAnnounce(addrs ...string) option {
	return func(c *Config, _ *timing) { c.Announce = addrs }
}

// A node that is connected because it has opened the connection itself is told from one that
// others can dial; so is one that was dialled once and has been shut since.
func TestConnectionsThatANodeHasOpened(t *testing.T) {
	a := start(t)
	open := start(t, withBootstrap(a.Addrs()...))
	shut := start(t, withBootstrap(a.Addrs()...), withAnnounce(deadAddr(t)))
	until(t, "both are known", func() bool { return tableSize(a) == 2 })
	if err := a.Dialled(t.Context(), open.ID(), time.Hour); err != nil {
		t.Error("a node that can be dialled:", err)
	}
	if err := a.Dialled(t.Context(), shut.ID(), time.Hour); !errors.Is(err, ErrUnreachable) {
		t.Error("a node that has opened the connection itself:", err)
	}
	if !a.admitted(shut.host.ID()) {
		t.Error("it is not connected any more")
	}
	got, err := shut.DialBack(t.Context(), a.ID(), []uint16{portOf(t, shut)})
	if err != nil || got.Reached || !got.Missed {
		t.Errorf("it is told %+v, %v", got, err)
	}
	if got, err := open.DialBack(t.Context(), a.ID(), []uint16{portOf(t, open)}); err != nil || !got.Reached || got.Missed {
		t.Errorf("the other one is told %+v, %v", got, err)
	}
	open.host.Network().(*swarm.Swarm).ListenClose(open.host.Network().ListenAddresses()...)
	if err := a.Dialled(t.Context(), open.ID(), time.Hour); err != nil {
		t.Error("it was dialled just now:", err)
	}
	if err := a.Dialled(t.Context(), open.ID(), 0); !errors.Is(err, ErrUnreachable) {
		t.Error("it lets nobody in any more:", err)
	}
}

// A node that was down a moment ago and is there again is told at once that it can be dialled.
func TestDialledAfterARestart(t *testing.T) {
	a := start(t, func(_ *Config, tm *timing) { tm.fresh, tm.recent = time.Hour, time.Hour })
	b := start(t, withBootstrap(a.Addrs()...))
	until(t, "it is known", func() bool { return tableSize(a) == 1 })
	a.dials.proofs.mu.Lock()
	a.dials.proofs.of[b.host.ID()] = proof{time.Now().Add(-time.Minute), ErrUnreachable} // before it has connected
	a.dials.proofs.mu.Unlock()
	got, err := b.DialBack(t.Context(), a.ID(), []uint16{portOf(t, b)})
	if err != nil || !got.Reached || got.Missed {
		t.Errorf("it is told %+v, %v", got, err)
	}
}

// A node that has learnt its address after it connected, as from its router, is judged by the new
// address at once.
func TestDialledAtANewAddress(t *testing.T) {
	a := start(t, func(_ *Config, tm *timing) { tm.fresh, tm.recent = time.Hour, time.Hour })
	b := start(t, withBootstrap(a.Addrs()...))
	until(t, "it is known", func() bool { return tableSize(a) == 1 })
	said, _ := a.nodes.get(b.ID())
	said.Addrs = []string{deadAddr(t)}
	a.nodes.put(said.Node, said.conn, a.Now())
	a.dials.proofs.put(b.host.ID(), ErrUnreachable)
	got, err := b.DialBack(t.Context(), a.ID(), []uint16{portOf(t, b)})
	if err != nil || !got.Reached || got.Missed {
		t.Errorf("it is told %+v, %v", got, err)
	}
}

// A node whose own connections come from another address than the one at which it listens is dialled
// as often as anybody wants to know whether that is possible: what succeeds uses no attempts up.
func TestDialledFromElsewhere(t *testing.T) {
	a := start(t)
	b := start(t, withBootstrap(a.Addrs()...))
	until(t, "it is known", func() bool { return tableSize(a) == 1 })
	var passed time.Duration
	a.dials.mu.Lock()
	a.dials.seen[b.host.ID()] = sighting{netip.MustParseAddr("127.0.0.2"), loopback}
	a.dials.now = func() time.Time { return time.Now().Add(passed) }
	a.dials.wait = newDialGuard(a.nodes, defaultTiming()).wait
	a.dials.mu.Unlock()
	for range 30 {
		if err := a.Dialled(t.Context(), b.ID(), 0); err != nil {
			t.Fatalf("after %v: %v", passed, err)
		}
		a.dials.mu.Lock()
		passed += 5 * time.Minute
		a.dials.mu.Unlock()
	}
}

// Who has no address of a family in which a node can be found does not judge it.
func TestFamiliesInCommon(t *testing.T) {
	for _, c := range []struct {
		own, to string
		want    bool
	}{
		{"192.168.1.2", "203.0.113.5", true}, {"192.168.1.2", "2001:db8::5", false}, {"2001:db8::2", "2001:db8::5", true},
		{"2001:db8::2", "203.0.113.5", false}, {"fd00::2", "2001:db8::5", false}, {"fd00::2", "fd00::5", true}, {"fe80::2", "2001:db8::5", false},
		{"127.0.0.1", "203.0.113.5", false}, {"127.0.0.1", "127.0.0.1", true},
	} {
		if got := hasFamily([]netip.Addr{netip.MustParseAddr(c.own)}, netip.MustParseAddr(c.to)); got != c.want {
			t.Errorf("from %s to %s: %v", c.own, c.to, got)
		}
	}
	h := start(t)
	h.interfaces = func() []netip.Addr { return []netip.Addr{netip.MustParseAddr("192.168.1.2")} }
	node := newKey(t).Public()
	h.nodes.learn(node, []string{"/ip6/2001:db8::5/tcp/4710"})
	if err := h.Dialled(t.Context(), node, 0); !errors.Is(err, ErrFamily) {
		t.Error(err)
	}
}

// Two nodes that a third one sees at one public address are told where the other is behind it;
// a node elsewhere is not.
func TestNodesBehindOneRouter(t *testing.T) {
	nodes := cluster(t, 3)
	meshed(t, nodes...)
	outside := nodes[0]
	from := func(h *Host, ip string) int {
		inside := []string{"/ip4/192.168.1.5/tcp/4710", "/ip4/203.0.113.5/tcp/4710", "/ip4/127.0.0.1/tcp/4710"}
		return len(outside.beside(outsideConn(t, h, ip), inside))
	}
	if from(nodes[1], "203.0.113.9") != 0 || from(nodes[2], "203.0.113.9") != 1 || from(nodes[1], "203.0.113.9") != 1 || from(nodes[2], "203.0.113.10") != 0 || from(nodes[2], "192.168.1.1") != 0 {
		t.Error("who is told where a node is inside")
	}
	p := newPeer(t)
	nodes[1].meetBeside([]string{"/ip4/169.254.169.254/tcp/4710/p2p/" + p.String(), "/ip4/127.0.0.1/tcp/4710/p2p/" + p.String(), "garbage"})
	if got := nodes[1].host.Peerstore().Addrs(p); len(got) > 0 {
		t.Errorf("as addresses inside count %v", got)
	}
}

func outsideConn(t *testing.T, h *Host, ip string) outside {
	return outside{place: place{remote: at(t, ip, 999)}, peer: h.host.ID()}
}

// A name leads to a node whatever its address is: it is dialled, and remembered for the next run.
func TestNodesWithAName(t *testing.T) {
	a := start(t)
	b := build(t, withBootstrap(a.Addrs()...))
	name := fmt.Sprint("/dns4/localhost/tcp/", portOf(t, b)) // the port is known only now
	b.own.mu.Lock()
	b.own.announce = []ma.Multiaddr{ma.StringCast(name)}
	b.own.mu.Unlock()
	if err := b.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	until(t, "it is known", func() bool { return tableSize(a) == 1 })
	if err := a.Dialled(t.Context(), b.ID(), 0); err != nil {
		t.Error(err)
	}
	if got := a.Reached(); !slices.Contains(got, name+"/p2p/"+b.host.ID().String()) {
		t.Errorf("remembered: %v", got)
	}
}

// The router is asked for the port at which a node listens; others are told what it says, and it
// is asked to end that when the node goes.
func TestPortThatARouterPassesOn(t *testing.T) {
	var mu sync.Mutex
	var asked []string
	router := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/control" {
			io.WriteString(w, `<root xmlns="urn:schemas-upnp-org:device-1-0"><device><serviceList><service><serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType><controlURL>/control</controlURL></service></serviceList></device></root>`)
			return
		}
		_, action, _ := strings.Cut(strings.Trim(r.Header.Get("SOAPAction"), `"`), "#")
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, action)
		fmt.Fprintf(w, `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><u:%sResponse xmlns:u="x"><NewExternalIPAddress>203.0.113.5</NewExternalIPAddress></u:%sResponse></s:Body></s:Envelope>`, action, action)
	}))
	defer router.Close()
	h := start(t, func(c *Config, _ *timing) { c.Router = router.URL }) // alone: nobody dials what it tells
	until(t, "the port is passed on", func() bool { _, good := h.Router(); return good })
	if want := fmt.Sprintf("/ip4/203.0.113.5/tcp/%d", h.routedPorts()[0]); h.claims()[0] != want {
		t.Errorf("%v is told, not %s first", h.claims(), want)
	}
	h.Close()
	http.DefaultClient.CloseIdleConnections()
	mu.Lock()
	defer mu.Unlock()
	if last := asked[len(asked)-1]; last != "DeletePortMapping" {
		t.Errorf("the router was asked for %v", asked)
	}
}
