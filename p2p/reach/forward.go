package reach

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"holdfast/internal/system/sockets"
	"holdfast/p2p/portmap"
)

// A router that was restarted has forgotten the port, so it is asked long before the lease ends.
const (
	lease       = time.Hour
	renewEvery  = 2 * time.Minute
	routerLimit = 15 * time.Second // for one question
	unmapLimit  = 3 * time.Second
)

// forwarder is for one goroutine.
type forwarder struct {
	config Config
	router portmap.Gateway // nil until one has forwarded the port
}

func (f *forwarder) ask(ctx context.Context) (outside netip.AddrPort, err error) {
	limited, cancel := context.WithTimeout(ctx, routerLimit)
	defer cancel()
	router := f.router
	if router == nil {
		if router, err = portmap.Find(limited, f.config.Router); err != nil {
			return outside, err
		}
	}
	outside, err = router.Map(limited, f.config.Listen.Port(), lease)
	f.router = router
	if err != nil && ctx.Err() == nil {
		f.router = nil // it may have another address now
	}
	return outside, err
}

// Forwarding keeps a port forwarded by the router.
type Forwarding struct {
	asked, done chan struct{}
	stop        context.CancelFunc
}

// Forward asks the router in the background, again and again until Close. The log may be nil.
func Forward(c Config, log *slog.Logger) *Forwarding {
	ctx, stop := context.WithCancel(context.Background())
	f := &Forwarding{asked: make(chan struct{}), done: make(chan struct{}), stop: stop}
	if !c.AsksRouter() {
		close(f.asked)
		close(f.done)
		return f
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	go f.run(ctx, &forwarder{config: c}, log)
	return f
}

func (f *Forwarding) run(ctx context.Context, port *forwarder, log *slog.Logger) {
	defer close(f.done)
	var before netip.AddrPort
	for first := true; first || ctx.Err() == nil; first = false {
		outside, err := port.ask(ctx)
		switch {
		case ctx.Err() != nil, outside == before && !first:
		case err != nil:
			log.Info("the router forwards no port", "error", err)
		default:
			log.Info("the router forwards the port", "address", outside.String())
		}
		before = outside
		if first {
			close(f.asked)
		}
		select {
		case <-time.After(renewEvery):
		case <-ctx.Done():
		}
	}
	if port.router != nil {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), unmapLimit)
		defer cancel()
		port.router.Unmap(last, port.config.Listen.Port()) // otherwise the lease ends it
	}
}

// Asked is closed once the router has answered or failed for the first time.
func (f *Forwarding) Asked() <-chan struct{} { return f.asked }

// Close ends the forwarding.
func (f *Forwarding) Close() {
	f.stop()
	<-f.done
}

// Listen listens where a complete Config says, and keeps the port forwarded until the listener is closed. The log may be nil.
func Listen(ctx context.Context, c Config, log *slog.Logger) (net.Listener, error) {
	l, err := sockets.Listen(ctx, "tcp", c.Listen.String()) // an unspecified address takes both versions of IP
	if err != nil {
		return nil, err
	}
	return listener{l, Forward(c, log)}, nil
}

type listener struct {
	net.Listener
	forwarding *Forwarding
}

func (l listener) Close() error {
	defer l.forwarding.Close()
	return l.Listener.Close()
}
