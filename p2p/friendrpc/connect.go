package friendrpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/internal/wire"
	"holdfast/p2p/direct"
	"holdfast/p2p/reach"
)

// ErrOtherMachine says that a machine with another key answers at the friend's address.
var ErrOtherMachine = errors.New("a machine with another key answers")

// LineError is a failure of the connection, which says nothing of the space.
type LineError struct {
	Connected bool // the friend's machine had proved its key
	Cause     error
}

func (e LineError) Error() string {
	if e.Connected && !errors.Is(e.Cause, errStalled) {
		return "the connection to the friend's machine broke"
	}
	return e.Cause.Error()
}

// Is matches only ErrOtherMachine, so that a timeout or an end of file below is not taken for the caller's own.
func (e LineError) Is(target error) bool {
	return target == ErrOtherMachine && errors.Is(e.Cause, target)
}

func broken(err error) error {
	if err == nil {
		return nil
	}
	return LineError{Connected: true, Cause: err}
}

// firstChannel keeps the first of several attempts that succeeds.
type firstChannel struct {
	found   func() // ends the other attempts
	mu      sync.Mutex
	channel *direct.Channel
}

func (f *firstChannel) offer(channel *direct.Channel, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case err != nil:
	case f.channel != nil:
		channel.Close()
	default:
		f.channel = channel
		f.found()
	}
}

// dialAll tries some endpoints at once, and returns the result of each.
func (c *Client) dialAll(ctx context.Context, endpoints []reach.Endpoint, first *firstChannel) []error {
	var running sync.WaitGroup
	failures := make([]error, len(endpoints))
	for i, at := range endpoints {
		running.Go(func() {
			channel, err := c.dial(ctx, at)
			failures[i] = err
			first.offer(channel, err)
		})
	}
	running.Wait()
	return failures
}

// dialAnnounced notes which announced endpoint answers. It dials none if the friend has been reached.
func (c *Client) dialAnnounced(ctx context.Context, first *firstChannel) {
	var found reach.Endpoint
	if ctx.Err() == nil {
		if i := slices.Index(c.dialAll(ctx, c.config.Announced, first), nil); i >= 0 {
			found = c.config.Announced[i]
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.announced = found
}

// Announced returns the announced endpoint at which the last connection was made. It is zero if none was needed.
func (c *Client) Announced() reach.Endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.announced
}

// reachFriend tries the typed endpoints and then the announced ones, and waits for a call meanwhile.
func (c *Client) reachFriend(ctx context.Context) (*direct.Channel, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var running sync.WaitGroup
	var failures []error
	first := firstChannel{found: stop}
	running.Go(func() {
		failures = c.dialAll(ctx, c.config.Endpoints, &first)
		c.dialAnnounced(ctx, &first)
	})
	var uncalled error
	if c.config.Calls.Listen.IsValid() {
		channel, err := c.awaitCall(ctx)
		uncalled = err
		first.offer(channel, err)
	}
	running.Wait()
	switch {
	case first.channel != nil:
		return first.channel, nil
	case uncalled != nil:
		return nil, LineError{Cause: uncalled}
	}
	return nil, LineError{Cause: unreached(c.config.Endpoints, failures)}
}

// unreached speaks of the first endpoint only, which reaches farthest. The others may lead to machines of the owner's own network.
func unreached(endpoints []reach.Endpoint, failures []error) error {
	if len(endpoints) == 0 {
		return errors.New("the friend's machine has no address")
	}
	at, err := endpoints[0], failures[0]
	var system *os.SyscallError
	switch {
	case errors.Is(err, direct.ErrOtherKey):
		return fmt.Errorf("%w at %s", ErrOtherMachine, at)
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("the host name of %s is not found", at)
	case errors.As(err, &system):
		return fmt.Errorf("%s: %s", at, strings.TrimSuffix(system.Err.Error(), "."))
	}
	return fmt.Errorf("the friend's machine does not answer at %s", at)
}

func (c *Client) dial(ctx context.Context, at reach.Endpoint) (*direct.Channel, error) {
	dialling, cancel := context.WithTimeout(ctx, dialLimit)
	defer cancel()
	dial := at.Dial
	if c.config.Dial != nil {
		dial = func(ctx context.Context) (net.Conn, error) { return c.config.Dial(ctx, "tcp", at.String()) }
	}
	conn, err := dial(dialling)
	if err != nil {
		return nil, err
	}
	return c.secure(ctx, &stranger{Conn: conn})
}

// secure closes the connection unless the friend's key is at its other end.
func (c *Client) secure(ctx context.Context, conn *stranger) (*direct.Channel, error) {
	conn.SetDeadline(time.Now().Add(helloLimit))
	channel, err := c.identity.Client(ctx, conn, c.config.Friend)
	if err != nil {
		conn.Close()
		return nil, err
	}
	conn.trust()
	return channel, nil
}

// connect makes a connection on which the friend has admitted the key.
func (c *Client) connect(ctx context.Context) (_ *connection, err error) {
	channel, err := c.reachFriend(ctx)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			channel.Close()
		}
	}()
	defer context.AfterFunc(ctx, func() { channel.Close() })()
	h := hello{V: protocolVersion, Space: c.config.Space[:]}
	if c.config.Secret != (Secret{}) {
		h.Secret = c.config.Secret[:]
	}
	channel.SetDeadline(time.Now().Add(clientSilence)) // the friend's disk may be asleep
	if err := wire.Send(channel, h); err != nil {
		return nil, broken(err)
	}
	welcome, err := readAnswer(exactly(channel), maxMessage)
	if err != nil {
		return nil, err
	}
	channel.SetDeadline(time.Time{})
	session, err := channel.Multiplex(streamLimit)
	if err != nil {
		return nil, err
	}
	return &connection{session: session, progress: newProgress(), skew: time.Unix(welcome.Clock, 0).Sub(c.config.Now())}, nil
}
