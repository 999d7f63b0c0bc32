package line

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
)

// Line has a port in front of each server. It is safe for concurrent use.
type Line struct {
	done  <-chan struct{}
	stop  context.CancelFunc
	after func(func()) (stop func() bool)
	work  sync.WaitGroup
	trial atomic.Pointer[trial] // nil between measurements
}

// New returns a line without ports. The caller closes it.
func New() *Line {
	ctx, stop := context.WithCancel(context.Background())
	return &Line{done: ctx.Done(), stop: stop, after: func(f func()) func() bool { return context.AfterFunc(ctx, f) }}
}

// Close ends all ports and connections, and waits for them.
func (l *Line) Close() {
	l.stop()
	l.work.Wait()
}

// Measure gives a shape to the connections that are opened while f runs, and returns what they have
// carried. Connections that were opened at other times pass at full speed and are not counted.
func (l *Line) Measure(s Shape, f func()) Count {
	t := newTrial(s, l.done)
	l.trial.Store(t)
	defer l.trial.Store(nil)
	f()
	return t.count()
}

// Carried returns the count so far. It is for the function that Measure runs.
func (l *Line) Carried() Count { return l.trial.Load().count() }

// Front opens a port of 127.0.0.1 that leads to a server, and returns its address as HOST:PORT.
func (l *Line) Front(server string) (string, error) {
	config := net.ListenConfig{Control: smallBuffers}
	port, err := config.Listen(context.Background(), "tcp4", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("open a port for %s: %w", server, err)
	}
	l.after(func() { port.Close() })
	l.work.Go(func() {
		for {
			client, err := port.Accept()
			if err != nil {
				return
			}
			l.work.Go(func() { l.connect(client, server) })
		}
	})
	return port.Addr().String(), nil
}

func (l *Line) connect(client net.Conn, to string) {
	defer client.Close()
	t := l.trial.Load()
	dialer := net.Dialer{Control: smallBuffers}
	server, err := dialer.Dial("tcp4", to)
	if err != nil {
		return
	}
	defer server.Close()
	defer l.after(func() {
		client.Close()
		server.Close()
	})()
	if t != nil {
		if c := t.open(client.LocalAddr().String()); !openedBy(t.Beside, client) {
			c.carry(client, server)
			return
		}
	}
	var both sync.WaitGroup
	both.Go(func() { pass(server, client) })
	both.Go(func() { pass(client, server) })
	both.Wait()
}

func pass(dst, src net.Conn) {
	_, _ = io.Copy(dst, src) // the two ends see how it ended
	dst.Close()
}
