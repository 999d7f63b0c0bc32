package p2p

import (
	"sync/atomic"
	"testing"
	"time"
)

// Two hosts share a clock, and a minute passes whenever one reads it, as on machines that are paused.
func TestDelayedHelloIsNoSkew(t *testing.T) {
	var step, ahead, behind atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(ahead.Add(step.Load()))) }
	a := start(t, withClock(now))
	b := start(t, withClock(func() time.Time { return now().Add(-time.Duration(behind.Load())) }), withBootstrap(a.Addrs()...))
	meshed(t, a, b)
	step.Store(int64(time.Minute))
	n, _, err := a.sayHello(t.Context(), b.host.ID(), b.ID())
	if asker, _ := b.nodes.get(a.ID()); err != nil || n.Skew.Abs() > 30*time.Second || asker.Skew.Abs() > 30*time.Second {
		t.Errorf("the asker sees a skew of %v, the other of %v: %v", n.Skew, asker.Skew, err)
	}
	step.Store(0)
	behind.Store(int64(time.Hour))
	if n, _, err = a.sayHello(t.Context(), b.host.ID(), b.ID()); err != nil || n.Skew.Round(time.Hour) != -time.Hour {
		t.Errorf("a clock that is an hour slow has a skew of %v: %v", n.Skew, err)
	}
}

// A node that always greets first must still be asked for its clock.
func TestGreetingFirstHidesNoSkew(t *testing.T) {
	var ahead atomic.Int64
	a := start(t, withClock(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }))
	b := start(t, withBootstrap(a.Addrs()...))
	meshed(t, a, b)
	ahead.Store(int64(time.Hour))
	until(t, "the skew", func() bool { // a hello from before the jump may still be under way
		ahead.Add(int64(time.Minute))
		if _, _, err := b.sayHello(t.Context(), a.host.ID(), a.ID()); err != nil {
			t.Fatal(err)
		}
		n, err := a.Greet(t.Context(), b.ID())
		return err == nil && n.Skew < -time.Hour
	})
}
