package p2p

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
)

func TestRequestsDoNotWaitAgainAfterASecondRound(t *testing.T) {
	effort.Slow(t)
	key := newKey(t)
	node := start(t, withKey(key))
	client := start(t, asClient(), withBootstrap(node.Addrs()...), withTiming(func(t *timing) {
		t.dial = time.Second
		t.walk = 2 * time.Second
		t.recent = time.Hour
		t.again = time.Nanosecond
	}))
	open := func() error {
		s, err := client.Open(t.Context(), node.ID(), peersProtocol)
		if err == nil {
			s.Reset()
		}
		return err
	}
	until(t, "a first request", func() bool { return open() == nil })
	address := node.host.Addrs()[0]
	at, _ := endpoint(address)
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	silent, err := net.Listen("tcp", at.String())
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	until(t, "the connection's end", func() bool { return !client.isConnected(node.host.ID()) })

	// A round that joins the dial of a bootstrap node ends early, and does not count.
	until(t, "a whole second round", func() bool {
		answered := client.Insist(t.Context(), []ident.PublicKey{node.ID()})
		return !answered && !client.givenUp.of(node.host.ID()).IsZero()
	})
	if err := open(); !errors.Is(err, ErrUnreachable) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a request ends with %v, want the end of its short wait", err)
	}

	if err := silent.Close(); err != nil {
		t.Fatal(err)
	}
	start(t, withKey(key), withListen(address.String()))
	until(t, "a request to the node that is back", func() bool { return open() == nil })
}
