//go:build slow

package admit

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"pgregory.net/rapid"
)

// idleStream is an inbound stream without a socket.
type idleStream struct {
	network.Stream
	conn idleConn
	slow <-chan struct{} // a reset waits for it, if it is not nil
}

type idleConn struct {
	network.Conn
	peer peer.ID
	from ma.Multiaddr
}

func (s idleStream) Conn() network.Conn          { return s.conn }
func (c idleConn) RemotePeer() peer.ID           { return c.peer }
func (c idleConn) RemoteMultiaddr() ma.Multiaddr { return c.from }

func (s idleStream) ResetWithError(network.StreamErrorCode) error {
	if s.slow != nil {
		<-s.slow
	}
	return nil
}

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

// The gate lets in exactly what its limits allow, and forgets who has left.
func TestGate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := NewGate(5, 3)
		var in, all []*ticket
		count := func(same func(*ticket) bool) int { return len(in) - len(slices.DeleteFunc(slices.Clone(in), same)) }
		from := func(source string) int { return count(func(o *ticket) bool { return o.source == source }) }
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			var gone *ticket
			if len(all) > 0 && rapid.Bool().Draw(t, "leave") {
				gone = all[rapid.IntRange(0, len(all)-1).Draw(t, "which")] // perhaps again
				g.leave(gone)
			} else {
				names := rapid.SampledFrom([]string{"a", "b", "c"})
				one := &ticket{peer: peer.ID(names.Draw(t, "peer")), source: names.Draw(t, "source")}
				most, ok := max(from("a"), from("b"), from("c")), false
				want := count(func(o *ticket) bool { return o.peer == one.peer }) < 3 && (len(in) < 5 || most >= from(one.source)+2)
				if gone, ok = g.enter(one); ok != want || (gone != nil) != (ok && len(in) == 5) || gone != nil && from(gone.source) != most {
					t.Fatalf("enter with %d in all: %v, and %v goes", len(in), ok, gone)
				}
				if ok {
					in, all = append(in, one), append(all, one)
				}
			}
			in = slices.DeleteFunc(in, func(o *ticket) bool { return o == gone })
		}
		for _, one := range in {
			g.leave(one)
		}
		if len(g.by) != 0 || len(g.from) != 0 || g.total != 0 {
			t.Fatalf("left behind: %v", g.by)
		}
	})
}

func TestEvictionWaitsForNoPeer(t *testing.T) {
	g, slow, stopped := NewGate(2, 2), make(chan struct{}), make(chan struct{})
	for range 2 {
		g.Admit(idleStream{conn: idleConn{peer: "a", from: at(t, "203.0.113.1", 1)}, slow: slow}, func() { close(stopped) })
	}
	if _, ok := g.Admit(idleStream{conn: idleConn{peer: "b", from: at(t, "198.51.100.1", 1)}}, func() {}); !ok {
		t.Fatal("another network is refused")
	}
	close(slow)
	<-stopped
}
