package p2p

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/admit"
	"holdfast/p2p/conn"
	"holdfast/p2p/rpc"
)

// Stream is one conversation with the holder of a key. Errors wrap ErrBusy if the
// other side turned the stream away, ErrReset if it broke it off, ErrUnreachable if
// the connection is gone, and os.ErrDeadlineExceeded when a deadline has passed.
// An error may come with the first read only, although Open succeeded.
//
// Each side sets deadlines before it waits, and renews them with progress: a peer
// can withhold bytes, or room for them, for ever. Whoever opened a stream ends it
// with Close after the last answer, or with Reset.
type Stream interface {
	io.Reader
	io.Writer
	CloseWrite() error // no more will be written; the other side reads io.EOF
	Close() error      // done with it; what was written is still delivered
	Reset()            // done with it; the other side gets an error
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
	Remote() ident.PublicKey // who is at the other end, proved by the channel
}

// stream is a Stream over libp2p.
type stream struct {
	network.Stream
	remote ident.PublicKey
	conn   *conn.Metered // of a stream that this host has opened; nil if it is not known
	opener *Host         // likewise
	sender *conn.Sender  // may be nil
}

func (s *stream) Remote() ident.PublicKey { return s.remote }

func (s *stream) Reset() {
	s.sender.End()
	s.Stream.Reset()
}

func (s *stream) SetWriteDeadline(t time.Time) error {
	defer s.sender.SetDeadline(t)
	return s.Stream.SetWriteDeadline(t)
}

func (s *stream) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p)
	if err == io.EOF {
		return n, err
	}
	return n, s.failure("read", err)
}

func (s *stream) Write(p []byte) (int, error) {
	n, err := s.sender.Write(s.Stream, p)
	return n, s.failure("write", err)
}

func (s *stream) CloseWrite() error { return s.failure("close", s.Stream.CloseWrite()) }

// failure says in our terms what went wrong. The muxer fails a write with io.EOF if that is
// what ended the connection.
func (s *stream) failure(verb string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s stream with %s: %w", verb, s.remote.Short(), s.reason(err))
}

func (s *stream) reason(err error) error {
	var timeout net.Error
	switch {
	case isTurnedAway(err), wasIdle(err):
		return busy(err)
	case errors.As(err, &timeout) && timeout.Timeout():
		return os.ErrDeadlineExceeded
	case isUnsupported(err):
		return unsupported(err)
	case s.Conn().IsClosed():
		return fmt.Errorf("%w (%v)", ErrUnreachable, err)
	case errors.Is(err, network.ErrReset):
		return fmt.Errorf("%w (%v)", ErrReset, err)
	}
	return err
}

// Open opens a stream for a protocol such as "shard/1" to a node, with a new
// connection if there is none: to the addresses that are known, or else to those of
// the node's record in the DHT. It returns ErrUnreachable, ErrBusy, ErrNotFound for
// a node that does not speak the protocol, or the context's error.
func (h *Host) Open(ctx context.Context, node ident.PublicKey, protocol string) (Stream, error) {
	p, err := peerOf(node)
	if err != nil {
		return nil, err
	}
	h.trips.Heed(ctx)
	if err := h.connectUnlessGivenUp(ctx, p); err != nil {
		return nil, fmt.Errorf("open stream to %s: %w", node.Short(), err)
	}
	id := h.protocolID(protocol)
	if id == "" {
		return nil, fmt.Errorf("open stream to %s: %w: the network's name is not known yet", node.Short(), ErrUnreachable)
	}
	s, err := h.shortestStream(ctx, p, id)
	if err != nil {
		return nil, fmt.Errorf("open stream to %s: %w", node.Short(), openFailure(ctx, err))
	}
	return &stream{s, node, h.traffic.Over(s.Conn()), h, h.senderFor(s)}, nil
}

// senderFor returns nil for a stream over loopback, which has no slow line and may move to a socket.
func (h *Host) senderFor(s network.Stream) *conn.Sender {
	if isOverLoopback(s.Conn()) {
		return nil
	}
	meter := h.traffic.Over(s.Conn())
	if admit.IsRelayed(s.Conn()) {
		return meter.CircuitSender(h.pingOver(s.Conn()))
	}
	return meter.Sender()
}

// Queues returns the queues in which the requests of all clients over this host wait.
func (h *Host) Queues() *rpc.Queues { return &h.queues }

// Moved returns how many bytes the connection has moved, of all its streams; 0 if that is
// not known.
func (s *stream) Moved() int64 {
	if s.conn == nil {
		return 0
	}
	return s.conn.Moved()
}

var _ pace.Connection = (*stream)(nil)

// Written implements pace.Connection.
func (s *stream) Written() int64 {
	if s.conn == nil {
		return 0
	}
	return s.conn.Written()
}

// Trips implements pace.Timed.
func (s *stream) Trips() *pace.Trips {
	if s.opener == nil {
		return nil
	}
	return s.opener.trips
}

// IsNear implements pace.Connection.
func (s *stream) IsNear() bool { return s.hasSocket() || isNear(s.Conn()) }

// IsNear reports whether a node is connected, and runs on this machine.
func (h *Host) IsNear(node ident.PublicKey) bool {
	p, err := peerOf(node)
	return err == nil && slices.ContainsFunc(h.host.Network().ConnsToPeer(p), isNear)
}

func isNear(c network.Conn) bool {
	own, isIP := endpoint(c.LocalMultiaddr())
	toItself := isIP && !admit.IsRelayed(c) && isAt(c.RemoteMultiaddr(), own.Addr())
	return toItself || isOverLoopback(c)
}

// Idle implements pace.Connection.
func (s *stream) Idle() (sending, receiving time.Duration) {
	if s.conn == nil {
		return math.MaxInt64, math.MaxInt64
	}
	return s.conn.SinceBulk(), s.conn.Silent()
}

// Superseded reports whether a new stream would take a better way: a direct connection in place of a circuit,
// or a local socket that the node had not listed yet.
func (s *stream) Superseded() bool {
	if s.opener == nil || s.hasSocket() {
		return false
	}
	p := s.Conn().RemotePeer()
	if !admit.IsRelayed(s.Conn()) {
		return s.opener.offersLocal(p, s.Protocol())
	}
	return slices.ContainsFunc(s.opener.host.Network().ConnsToPeer(p), func(c network.Conn) bool { return !admit.IsRelayed(c) && !c.IsClosed() })
}

// isTurnedAway reports whether the other side had no place for a stream.
func isTurnedAway(err error) bool {
	var reset *network.StreamError
	return errors.As(err, &reset) && reset.ErrorCode == network.StreamResourceLimitExceeded
}

func busy(err error) error { return fmt.Errorf("%w: %w (%v)", rpc.ErrBusy, ErrBusy, err) }

func unsupported(err error) error {
	return fmt.Errorf("%w: the node does not speak this protocol (%v)", ErrNotFound, err)
}

func openFailure(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%w (%v)", ctx.Err(), err)
	}
	if errors.Is(err, network.ErrResourceLimitExceeded) || isTurnedAway(err) || wasIdle(err) {
		return busy(err)
	}
	if isUnsupported(err) {
		return unsupported(err)
	}
	if errors.Is(err, rpc.ErrTimeout) || errors.Is(err, rpc.ErrBroken) { // a local handshake fails as a first request would
		return fmt.Errorf("%w (%w)", ErrUnreachable, err)
	}
	return fmt.Errorf("%w (%v)", ErrUnreachable, err)
}
