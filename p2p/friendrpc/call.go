package friendrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/p2p/direct"
	"holdfast/p2p/reach"
)

// This file holds both ends of a call, by which a friend who cannot be dialled connects to the owner.
//
// SPEC: Whichever side has dialled, the owner is the client.

// Call dials the owners' endpoints every few seconds, and serves each connection as if the owner had made it. It asks for
// the endpoints in every round. It returns when ctx has ended and no request is running.
func (s *Server) Call(ctx context.Context, owners func() []reach.Endpoint) {
	var running sync.WaitGroup
	defer running.Wait()
	for ctx.Err() == nil {
		for _, owner := range owners() {
			running.Go(func() { s.call(ctx, owner) })
		}
		bg.Sleep(ctx, callEvery)
	}
}

func (s *Server) call(ctx context.Context, owner reach.Endpoint) {
	dialling, cancel := context.WithTimeout(ctx, dialLimit)
	c, err := owner.Dial(dialling)
	cancel()
	if err == nil {
		s.serve(ctx, s.strangers.add(c))
	}
}

// relistenEvery is how often a port is tried while another command waits there. That one lets go when it has its call.
const relistenEvery = 250 * time.Millisecond

// awaitCall listens only until the friend has called, or the wait is over.
func (c *Client) awaitCall(ctx context.Context) (*direct.Channel, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() {
		defer stop()
		select {
		case <-c.forward().Asked():
			bg.Sleep(ctx, c.config.CallWait)
		case <-ctx.Done():
		}
	})
	l, err := c.listen(ctx)
	if err != nil {
		return nil, err
	}
	running.Go(func() {
		<-ctx.Done()
		l.Close()
	})
	var callers strangers
	first := firstChannel{found: stop}
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil {
			bg.Sleep(ctx, acceptPause)
			continue
		}
		caller := callers.add(conn)
		running.Go(func() {
			defer callers.remove(caller)
			first.offer(c.secure(ctx, caller))
		})
	}
	running.Wait()
	if first.channel == nil {
		return nil, fmt.Errorf("the friend's machine has not called port %d", c.config.Calls.Listen.Port())
	}
	return first.channel, nil
}

func (c *Client) listen(ctx context.Context) (net.Listener, error) {
	for {
		l, err := reach.Listen(ctx, reach.Config{Listen: c.config.Calls.Listen}, nil)
		if err == nil {
			return l, nil
		}
		bg.Sleep(ctx, relistenEvery)
		if ctx.Err() != nil {
			return nil, fmt.Errorf("this machine cannot wait for the friend's call: %w", errors.Unwrap(err))
		}
	}
}

// forward starts the router's forwarding when it is first needed. It lasts until Close.
func (c *Client) forward() *reach.Forwarding {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.forwarding == nil {
		c.forwarding = reach.Forward(c.config.Calls, nil)
	}
	return c.forwarding
}
