package p2p

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	manet "github.com/multiformats/go-multiaddr/net"
)

// eagerClient knows a node only at one address.
func eagerClient(t *testing.T, node *Host, addr string) *Host {
	patient := defaultTiming()
	patient.dial, patient.hello, patient.reach = time.Minute, time.Minute, time.Minute
	cfg := Config{Key: newKey(t), Network: node.Network(), Expects: []string{"yes/1", "nothing/1"}, Bootstrap: []string{addr}}
	c, err := newHost(t.Context(), cfg, patient)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// holdUntilTLS returns the address of a proxy that reaches a node only once its caller has begun TLS.
func holdUntilTLS(t *testing.T, node *Host) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	t.Cleanup(func() { l.Close(); group.Wait() })
	group.Go(func() {
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		var held bytes.Buffer
		for !bytes.HasSuffix(held.Bytes(), []byte("/tls/1.0.0\n\x16")) {
			if _, err := io.CopyN(&held, c, 1); err != nil {
				return
			}
		}
		to, err := manet.Dial(parseAddrs(node.host.ID(), node.Addrs())[0])
		if err != nil {
			return
		}
		defer to.Close()
		group.Go(func() { io.Copy(c, to) })
		io.Copy(to, io.MultiReader(&held, c))
	})
	addr, _ := manet.FromNetAddr(l.Addr())
	return addr.String() + "/p2p/" + node.host.ID().String()
}

// The first request waits neither for the agreement to TLS, nor for the node's list of protocols, nor for a hello.
func TestEagerClientAsksAfterTwoRoundTrips(t *testing.T) {
	node := cluster(t, 1)[0]
	replaceIdentify(t, node.host, func(s network.Stream) { <-t.Context().Done(); s.Reset() })
	node.Handle("yes/1", func(_ context.Context, s Stream) { s.Write([]byte("yes")) })
	c := eagerClient(t, node, holdUntilTLS(t, node))
	ask := func(protocol string) (string, error) {
		s, err := c.Open(t.Context(), node.ID(), protocol)
		if err != nil {
			return "", err
		}
		defer s.Reset()
		answer := make([]byte, 3)
		_, err = io.ReadFull(s, answer)
		return string(answer), err
	}
	if answer, err := ask("yes/1"); answer != "yes" || err != nil {
		t.Fatalf("%q, %v", answer, err)
	}
	if listed, _ := c.host.Peerstore().GetProtocols(node.host.ID()); len(listed) > 0 || len(c.Greeted()) > 0 {
		t.Errorf("it has negotiated %v, and greeted %d nodes", listed, len(c.Greeted()))
	}
	if _, err := ask("nothing/1"); !errors.Is(err, ErrNotFound) {
		t.Errorf("a protocol that is not spoken: %v", err)
	}
}

func TestProbeBringsASignOfLife(t *testing.T) {
	node := cluster(t, 1)[0]
	c := eagerClient(t, node, node.Addrs()[0])
	for range 2 { // without a connection, and over one
		asked := time.Now()
		until(t, "a sign of life", func() bool {
			c.Probe(node.ID())
			heard, _ := c.Life(node.ID())
			return heard.After(asked) && len(c.Greeted()) == 1
		})
	}
}
