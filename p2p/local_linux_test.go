package p2p

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/p2p/rpc"
	"holdfast/p2p/unixsock"
)

const (
	localProtocol = "near/1"
	offerSize     = 48
)

// localPair returns a node that serves localProtocol with f, and a client that knows of its local variant.
func localPair(t *testing.T, f func(context.Context, Stream)) (node, client *Host) {
	t.Helper()
	node = start(t, func(c *Config, _ *timing) { c.Local = []string{localProtocol} })
	node.Handle(localProtocol, f)
	client = start(t, asClient(), withBootstrap(node.Addrs()...))
	until(t, "the node lists the variant", func() bool { return client.offersLocal(node.host.ID(), client.protocolID(localProtocol)) })
	return node, client
}

func openLocal(t *testing.T, client, node *Host, wantSocket bool) *stream {
	t.Helper()
	opened, err := client.Open(t.Context(), node.ID(), localProtocol)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(opened.Reset)
	s := opened.(*stream)
	if _, hasSocket := s.Stream.(*unixsock.Stream); hasSocket != wantSocket || s.Superseded() {
		t.Fatalf("the stream has a socket: %v; it is superseded: %v", hasSocket, s.Superseded())
	}
	s.SetDeadline(time.Now().Add(patience))
	return s
}

func copyBack(_ context.Context, s Stream) { io.Copy(s, s) }

func wantEcho(t *testing.T, s Stream, size int) {
	t.Helper()
	text := bytes.Repeat([]byte("holdfast"), size/8)
	go func() {
		s.Write(text)
		s.CloseWrite()
	}()
	if got, err := io.ReadAll(s); err != nil || !bytes.Equal(got, text) {
		t.Errorf("%d bytes of %d came back, %v", len(got), len(text), err)
	}
}

func TestLocalBytesCountForTheirConnection(t *testing.T) {
	const size = 8 << 20
	node, client := localPair(t, copyBack)
	s := openLocal(t, client, node, true)
	wantEcho(t, s, size)
	if client.Written() < size || client.Received() < size || s.Moved() < 2*size {
		t.Errorf("wrote %d and received %d; the connection has moved %d", client.Written(), client.Received(), s.Moved())
	}
}

func TestALocalStreamKeepsItsKeyAndItsLimit(t *testing.T) {
	node, client := localPair(t, func(ctx context.Context, s Stream) {
		io.WriteString(s, s.Remote().String())
		s.CloseWrite()
		<-ctx.Done()
	})
	for range streamsPerPeer {
		if who, err := io.ReadAll(openLocal(t, client, node, true)); err != nil || string(who) != client.ID().String() {
			t.Fatalf("the node saw %q, %v", who, err)
		}
	}
	if _, err := client.Open(t.Context(), node.ID(), localProtocol); !errors.Is(err, ErrBusy) {
		t.Errorf("one stream too many: %v", err)
	}
}

func TestALocalStreamThatIsCutShortNeverLooksComplete(t *testing.T) {
	for name, cut := range map[string]func(node *Host, served, opened Stream){
		"the node resets it":   func(_ *Host, served, _ Stream) { served.Reset() },
		"the opener resets it": func(_ *Host, _, opened Stream) { opened.Reset() },
		"the node stops":       func(node *Host, _, _ Stream) { node.Close() },
		"the node hangs up":    func(_ *Host, served, _ Stream) { served.(*stream).Conn().Close() },
	} {
		t.Run(name, func(t *testing.T) {
			served := make(chan Stream, 1)
			node, client := localPair(t, func(ctx context.Context, s Stream) {
				served <- s
				<-ctx.Done()
			})
			s := openLocal(t, client, node, true)
			cut(node, <-served, s)
			_, readErr := io.ReadAll(s)
			_, writeErr := s.Write([]byte{1})
			for _, err := range []error{readErr, writeErr} {
				if !errors.Is(err, ErrReset) && !errors.Is(err, ErrUnreachable) {
					t.Errorf("got %v", err)
				}
			}
		})
	}
}

func TestALocalStreamGoesOnAfterADeadline(t *testing.T) {
	node, client := localPair(t, copyBack)
	s := openLocal(t, client, node, true)
	s.SetReadDeadline(time.Now())
	if _, err := s.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	s.SetReadDeadline(time.Now().Add(patience))
	wantEcho(t, s, 64)
}

func TestBytesStayOnTheStreamWhereTheNodeDeclines(t *testing.T) {
	node, client := localPair(t, copyBack)
	node.register(localProtocol+localSuffix, func(s network.Stream) {
		io.CopyN(io.Discard, s, offerSize)
		s.Write([]byte{0})
		io.Copy(s, s)
		s.Close()
	})
	wantEcho(t, openLocal(t, client, node, false), 1<<20)
}

func TestANodeThatNoLongerHasTheLocalVariantIsReached(t *testing.T) {
	node := start(t)
	node.Handle(localProtocol, copyBack)
	client := start(t, asClient(), withBootstrap(node.Addrs()...))
	wantEcho(t, openLocal(t, client, node, false), 64)
	client.host.Peerstore().AddProtocols(node.host.ID(), client.protocolID(localProtocol)+localSuffix)
	wantEcho(t, openLocal(t, client, node, false), 64)
}

func TestALocalHandshakeFailsAsAFirstRequestWould(t *testing.T) {
	for name, c := range map[string]struct {
		limit  time.Duration
		answer func(network.Stream)
		want   error
	}{
		"the node resets the stream": {patience, func(s network.Stream) { s.Reset() }, rpc.ErrBroken},
		"the node never answers":     {100 * time.Millisecond, func(s network.Stream) { io.Copy(io.Discard, s) }, rpc.ErrTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			node := start(t)
			node.register(localProtocol+localSuffix, func(s network.Stream) {
				io.CopyN(io.Discard, s, offerSize)
				c.answer(s)
			})
			client := start(t, asClient(), withBootstrap(node.Addrs()...), func(_ *Config, limits *timing) { limits.handler = c.limit })
			until(t, "the node lists the variant", func() bool { return client.offersLocal(node.host.ID(), client.protocolID(localProtocol)) })
			if _, err := client.Open(t.Context(), node.ID(), localProtocol); !errors.Is(err, c.want) || !errors.Is(err, ErrUnreachable) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}
