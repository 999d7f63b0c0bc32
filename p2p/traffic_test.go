package p2p

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"holdfast/p2p/conn"
)

// push sends n bytes from one host to another and waits until they were read.
func push(t *testing.T, from *Host, to *Host, n int) {
	t.Helper()
	to.Handle("sink/1", func(_ context.Context, s Stream) {
		io.Copy(io.Discard, s)
		s.Write([]byte{1})
	})
	s, err := from.Open(t.Context(), to.ID(), "sink/1")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if _, err := s.Write(make([]byte, n)); err != nil {
		t.Fatal(err)
	}
	if err := s.CloseWrite(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(s, make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if moved := s.(*stream).Moved(); moved < int64(n) {
		t.Errorf("the connection has moved %d bytes, and the stream %d", moved, n)
	}
}

// Limits are for all connections together, in both directions.
func TestRates(t *testing.T) {
	const rate, size = 1 << 20, 400 << 10
	least := time.Second * (size - conn.Piece) / rate
	node := start(t)
	for _, r := range []Rates{{Up: rate}, {Down: rate}} {
		limited := start(t, asClient(), withBootstrap(node.Addrs()...), func(c *Config, _ *timing) { c.Rates = r })
		begun := time.Now()
		if r.Up > 0 {
			push(t, limited, node, size)
		} else {
			until(t, "a connection", func() bool { return limited.InReach(t.Context()) })
			push(t, node, limited, size)
		}
		if took := time.Since(begun); took < least {
			t.Errorf("%+v: %d bytes took %v, at least %v were expected", r, size, took, least)
		}
	}
}

// What a host has counted of connections goes with them, also of those that never were one.
func TestClosedConnectionsAreForgotten(t *testing.T) {
	node := start(t)
	c := start(t, asClient(), withBootstrap(node.Addrs()...))
	push(t, c, node, 1000)
	if node.Received() < 1000 || c.Received() == 0 {
		t.Errorf("received: %d and %d bytes", node.Received(), c.Received())
	}
	other := newKey(t).Public()
	if err := c.Learn(other, node.Addrs()[:1]); err == nil { // it is another node that answers there
		_, _ = c.Open(t.Context(), other, "sink/1")
	}
	c.Close()
	for _, h := range []*Host{c, node} {
		until(t, "no connections", func() bool { return h.traffic.Open() == 0 })
	}
}

func TestInReach(t *testing.T) {
	node := start(t)
	c := start(t, asClient(), withBootstrap(node.Addrs()...), impatient())
	if !c.InReach(t.Context()) {
		t.Error("a node that answers is out of reach")
	}
	node.Close()
	until(t, "a node that is gone to be out of reach", func() bool { return !c.InReach(t.Context()) })
}

// Many streams in both directions over one connection: nothing is lost, mixed up or
// left waiting in a buffer.
func TestChannelUnderLoad(t *testing.T) {
	node, client := build(t), build(t, asClient(), withNetwork(testNetwork))
	node.Handle("echo/1", func(_ context.Context, s Stream) {
		_, _ = io.Copy(s, s)
	})
	if err := client.Learn(node.ID(), node.Addrs()); err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for i := range 8 {
		group.Go(func() {
			noise := rand.NewChaCha8([32]byte{byte(i)})
			r := rand.New(noise)
			s, err := client.Open(t.Context(), node.ID(), "echo/1")
			if err != nil {
				t.Error(err)
				return
			}
			defer s.Reset()
			for range 20 {
				_ = s.SetReadDeadline(time.Now().Add(patience))
				_ = s.SetWriteDeadline(time.Now().Add(patience))
				p := make([]byte, 1+r.IntN(200<<10))
				_, _ = noise.Read(p)
				sent := make(chan error, 1)
				go func() { _, err := s.Write(p); sent <- err }()
				got := make([]byte, len(p))
				if _, err := io.ReadFull(s, got); err != nil || !bytes.Equal(got, p) {
					t.Errorf("%d bytes: %v", len(p), err)
				}
				if err := <-sent; err != nil {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()
}
