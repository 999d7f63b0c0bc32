package p2p

import (
	"context"
	"net/netip"
	"testing"
)

func TestSourceOf(t *testing.T) {
	for addr, want := range map[string]string{
		"192.0.2.77": "192.0.2.0/24", "::ffff:192.0.2.1": "192.0.2.0/24", "2001:db8:1:2::3": "2001:db8:1::/48", "fe80::1%eth0": "fe80::/48",
	} {
		if got := sourceOf(netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s: %s, want %s", addr, got, want)
		}
	}
	if got := sourceOf(netip.Addr{}); got != unknownSource {
		t.Errorf("no address: %s", got)
	}
}

// Who hangs up while its request is served would else have the shares of two subnets.
func TestRequestKeepsItsSubnet(t *testing.T) {
	t.Parallel()
	h := start(t)
	begun, gone, source := make(chan struct{}), make(chan struct{}), make(chan string, 1)
	h.Handle("ask/1", func(ctx context.Context, s Stream) {
		close(begun)
		select {
		case <-gone:
			source <- h.Source(s.Remote())
		case <-ctx.Done():
		}
	})
	c := start(t, asClient(), withBootstrap(h.Addrs()...))
	s, err := c.Open(t.Context(), h.ID(), "ask/1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Write([]byte{0}); err != nil {
		t.Fatal(err)
	}
	<-begun
	c.Close()
	until(t, "the end of the connection", func() bool { return len(h.host.Network().ConnsToPeer(c.host.ID())) == 0 })
	close(gone)
	if got := <-source; got != "127.0.0.0/24" {
		t.Errorf("it counts toward %q", got)
	}
	until(t, "the peer is forgotten", func() bool { return h.Source(c.ID()) == unknownSource })
}
