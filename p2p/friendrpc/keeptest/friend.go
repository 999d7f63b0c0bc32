package keeptest

import (
	"context"
	"crypto/rand"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"testing"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

// Friend serves a Memory over pipes, until its test ends.
type Friend struct {
	Memory
	Key    ident.PublicKey
	Server *friendrpc.Server

	arriving chan net.Conn
	closed   chan struct{}

	mu   sync.Mutex
	off  bool
	open []net.Conn
}

// NewKey returns a fresh key.
func NewKey() ident.PrivateKey {
	var seed [ident.SeedSize]byte
	rand.Read(seed[:])
	return ident.NewPrivateKey(seed)
}

// Start returns a friend without spaces.
func Start(t testing.TB) *Friend {
	t.Helper()
	key := NewKey()
	f := &Friend{Key: key.Public(), arriving: make(chan net.Conn), closed: make(chan struct{})}
	var err error
	if f.Server, err = friendrpc.NewServer(friendrpc.ServerConfig{Key: key, Backend: f}); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { f.Server.Serve(t.Context(), pipes{f}) })
	t.Cleanup(running.Wait)
	return f
}

// Endpoints returns an endpoint for the friend. Dial takes any.
func (f *Friend) Endpoints() []reach.Endpoint {
	at, _ := reach.ParseEndpoint("127.0.0.1:4820")
	return []reach.Endpoint{at}
}

// Dial connects to the friend, whatever the address.
func (f *Friend) Dial(ctx context.Context, _, _ string) (net.Conn, error) {
	return f.DialFrom(ctx, netip.MustParseAddr("127.0.0.1"))
}

// DialFrom makes a pipe that seems to come from an address.
func (f *Friend) DialFrom(ctx context.Context, source netip.Addr) (net.Conn, error) {
	near, far := net.Pipe()
	f.mu.Lock()
	off := f.off
	f.open = append(f.open, near)
	f.mu.Unlock()
	if off {
		return nil, os.NewSyscallError("connect", syscall.ECONNREFUSED)
	}
	select {
	case f.arriving <- sourced{far, net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 1))}:
		return near, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Cut breaks all connections. New ones are refused if off is set.
func (f *Friend) Cut(off bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range f.open {
		c.Close()
	}
	f.off, f.open = off, nil
}

type sourced struct {
	net.Conn
	source net.Addr
}

func (s sourced) RemoteAddr() net.Addr { return s.source }

// pipes is the friend's listener.
type pipes struct{ *Friend }

func (p pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.arriving:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p pipes) Close() error {
	close(p.closed)
	return nil
}

func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }
