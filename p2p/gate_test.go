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
func (c idleConn) LocalMultiaddr() ma.Multiaddr  { return c.from }

func (s idleStream) ResetWithError(network.StreamErrorCode) error { return nil }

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
