package virtualnet

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/system/sockets"
)

func TestOtherTrafficKeepsABusyQueueNearlyFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const queue = 4 * time.Second
		n := New(1)
		busy, other := n.Add(Line{Up: Mbit, Queue: queue, Busy: true}), n.Add(Line{})
		for range 10 {
			began := time.Now()
			pair(t, busy, other)
			if trip := time.Since(began); trip < queue*3/4 || trip > queue+time.Millisecond {
				t.Errorf("a round trip takes %v", trip)
			}
		}
	})
}

func TestAClosedMachineOnlyDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(1)
		closed, open := n.Add(Line{Closed: true}), n.Add(Line{})
		transfer(t, closed, open, 1000)
		transfer(t, closed, closed, 1000)
		l := must(sockets.Listen(closed.Context(t.Context()), "tcp", ":0"))
		defer l.Close()
		ctx, cancel := context.WithTimeout(open.Context(t.Context()), time.Minute)
		defer cancel()
		if _, err := sockets.Dial(ctx, "tcp", l.Addr().String()); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a dial from outside has ended with %v", err)
		}
	})
}
