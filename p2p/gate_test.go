package p2p

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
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
func (s idleStream) SetDeadline(time.Time) error { return nil }
func (s idleStream) Reset() error                { return nil }
func (c idleConn) RemotePeer() peer.ID           { return c.peer }
func (c idleConn) RemoteMultiaddr() ma.Multiaddr { return c.from }

func (s idleStream) ResetWithError(network.StreamErrorCode) error {
	if s.slow != nil {
		<-s.slow
	}
	return nil
}

func TestEvictionWaitsForNoPeer(t *testing.T) {
	g, slow, stopped := newGate(2, 2), make(chan struct{}), make(chan struct{})
	for range 2 {
		g.admit(idleStream{conn: idleConn{peer: "a", from: at(t, "203.0.113.1", 1)}, slow: slow}, func() { close(stopped) })
	}
	if _, ok := g.admit(idleStream{conn: idleConn{peer: "b", from: at(t, "198.51.100.1", 1)}}, func() {}); !ok {
		t.Fatal("another network is refused")
	}
	close(slow)
	<-stopped
}

func TestWindowsAreShared(t *testing.T) {
	m := newSharedMuxer(nil)
	reserve := func(source string) (network.ResourceScopeSpan, error) {
		span, err := subnetScope{&network.NullScope{}, m, source}.BeginSpan()
		if err != nil {
			t.Fatal(err)
		}
		return span, span.ReserveMemory(memoryBudget/4, network.ReservationPriorityAlways)
	}
	var spans []network.ResourceScopeSpan
	for i, source := range []string{"a", "a", "a", "a", "b"} {
		span, err := reserve(source)
		if (err != nil) != (i == 3) {
			t.Errorf("quarter %d, for %s: %v", i+1, source, err)
		}
		spans = append(spans, span, span)
	}
	for _, span := range spans {
		span.Done()
	}
	if len(m.used) != 0 {
		t.Errorf("left behind: %v", m.used)
	}
}

// Keys cost nothing, so a few of them can take all streams of a protocol.
func TestIdleStreamsCloseNoNode(t *testing.T) {
	h := build(t)
	served, ended := make(chan bool, 1), make(chan bool, 2*streamsInAll)
	h.Handle("idle/1", func(ctx context.Context, _ Stream) {
		served <- true
		<-ctx.Done()
		ended <- true
	})
	var handlers sync.WaitGroup
	defer handlers.Wait()
	defer h.die()
	open := func(p peer.ID, ip string) bool {
		done := make(chan struct{})
		handlers.Go(func() {
			defer close(done)
			h.handlers["idle/1"](idleStream{conn: idleConn{peer: p, from: at(t, ip, 1)}})
		})
		select {
		case <-served:
			return true
		case <-done:
			return false
		}
	}
	for i := range streamsInAll / streamsPerPeer {
		p := newPeer(t)
		for range streamsPerPeer {
			if !open(p, fmt.Sprint("203.0.113.", i+1)) {
				t.Fatal("refused while there is room")
			}
		}
	}
	device := newPeer(t)
	for i := range streamsPerPeer {
		if !open(device, "198.51.100.1") {
			t.Fatalf("stream %d of another network is refused", i+1)
		}
		<-ended // the limit holds: one of the others has gone
		if open(newPeer(t), "203.0.113.99") {
			t.Fatal("the network with the most streams got another")
		}
	}
}

func TestStreamsWithoutAProtocolCloseNoNode(t *testing.T) {
	h := start(t)
	for range 2 {
		r := newRogue(t)
		r.connect(t, h)
		for range 200 {
			s, err := r.Network().NewStream(t.Context(), h.host.ID())
			if err != nil {
				t.Fatal(err)
			}
			defer s.Reset()
		}
		if _, err := r.say(t, h, sendHello(helloRequest{V: helloVersion})); err != nil {
			t.Fatal(err)
		}
	}
}

// Connections that never finish their handshake are counted here; no socket is opened.
func TestSilentConnectionsCloseNoNode(t *testing.T) {
	for _, hosts := range []string{"203.0.113.%d", "2001:db8:1:%x00::1"} {
		limits, err := newResourceManager()
		if err != nil {
			t.Fatal(err)
		}
		defer limits.Close()
		for i := range 2 * connsMax {
			if c, err := limits.OpenConnection(network.DirInbound, true, at(t, fmt.Sprintf(hosts, 1+i/connsPerIP), 1)); err == nil {
				defer c.Done()
			}
		}
		c, err := limits.OpenConnection(network.DirInbound, true, at(t, "198.51.100.1", 1))
		if err != nil {
			t.Fatalf("another network than %s is refused: %v", hosts, err)
		}
		c.Done()
	}
}
