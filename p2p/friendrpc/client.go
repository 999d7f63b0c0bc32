package friendrpc

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
	"holdfast/p2p/direct"
	"holdfast/p2p/reach"
)

// ClientConfig says who asks which friend for which space.
type ClientConfig struct {
	Key    ident.PrivateKey
	Friend ident.PublicKey
	Space  SpaceID
	Secret Secret // of a pairing line that is to be redeemed; otherwise zero

	Endpoints []reach.Endpoint
	Announced []reach.Endpoint // are dialled once all Endpoints have failed
	Calls     reach.Config     // where the friend's call is awaited; zero for nowhere
	CallWait  time.Duration    // 0 for 15 seconds

	Now  func() time.Time                                                     // nil for the system's
	Dial func(ctx context.Context, network, address string) (net.Conn, error) // nil for the endpoint's own
}

// Client is the owner's end. It connects when it must, and tries each request once. An error is a refusal, ErrAnswer, a
// LineError or that of the context. It is safe for concurrent use.
type Client struct {
	config   ClientConfig
	identity *direct.Identity
	slots    chan struct{} // one for each request
	large    chan struct{} // one for each large upload

	close   context.CancelFunc
	start   func(work func(ctx context.Context)) // in the background, until Close
	running sync.WaitGroup

	mu         sync.Mutex
	closed     bool
	current    *attempt
	forwarding *reach.Forwarding
	announced  reach.Endpoint // see Announced
}

// attempt is one try to connect, whose result all waiting requests share.
type attempt struct {
	done       chan struct{}
	connection *connection
	err        error
}

type connection struct {
	session  *direct.Session
	progress *progress
	skew     time.Duration // how far the friend's clock is ahead
	stalled  atomic.Bool
}

var errStalled = errors.New("the friend's machine has stopped answering")

// NewClient does not connect yet.
func NewClient(config ClientConfig) (*Client, error) {
	identity, err := direct.NewIdentity(config.Key)
	if err != nil {
		return nil, err
	}
	config.CallWait = cmp.Or(config.CallWait, callWait)
	if config.Now == nil {
		config.Now = time.Now
	}
	open, cancel := context.WithCancel(context.Background())
	c := &Client{config: config, identity: identity, slots: make(chan struct{}, maxRequests), large: make(chan struct{}, maxLarge), close: cancel}
	c.start = func(work func(context.Context)) { c.running.Go(func() { work(open) }) }
	return c, nil
}

// Close ends the connection, and the router's forwarding for calls.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.close()
	c.running.Wait()
	if c.forwarding != nil {
		c.forwarding.Close()
	}
	return nil
}

// Skew returns how far the friend's clock was ahead of this machine's when the connection began.
func (c *Client) Skew(ctx context.Context) (time.Duration, error) {
	conn, err := c.connection(ctx)
	if err != nil {
		return 0, err
	}
	return conn.skew, nil
}

func (c *Client) connection(ctx context.Context) (*connection, error) {
	a, err := c.attempt(sockets.Of(ctx))
	if err != nil {
		return nil, err
	}
	select {
	case <-a.done:
		return a.connection, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *Client) attempt(m sockets.Machine) (*attempt, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, context.Canceled
	}
	if c.current != nil && !c.current.isOver() {
		return c.current, nil
	}
	a := &attempt{done: make(chan struct{})}
	c.current = a
	c.start(func(ctx context.Context) {
		a.connection, a.err = c.connect(sockets.On(ctx, m))
		close(a.done)
		if a.err == nil {
			a.connection.watch(ctx)
		}
	})
	return a, nil
}

func (a *attempt) isOver() bool {
	return isClosed(a.done) && (a.err != nil || isClosed(a.connection.session.Done()))
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// watch ends the connection when ctx ends, or the friend stalls.
//
// SPEC: The client ends a connection on which requests have waited for two minutes without progress.
func (c *connection) watch(ctx context.Context) {
	defer c.session.Close()
	for !c.stalled.Load() {
		select {
		case <-time.After(clientSilence / 8):
			c.stalled.Store(c.progress.isStalled(clientSilence))
		case <-c.session.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}
