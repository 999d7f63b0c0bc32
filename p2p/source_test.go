package p2p

import (
	"context"
	"testing"

	"holdfast/p2p/admit"
)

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
	until(t, "the peer is forgotten", func() bool { return h.Source(c.ID()) == admit.UnknownSource })
}
