package direct

import (
	"context"
	"io"
	"time"

	"github.com/libp2p/go-yamux/v5"
)

const (
	// A window is what a stream may send ahead, and so what its reader may have to hold. It begins at yamux's least,
	// and grows on a long line.
	firstWindow = 256 << 10
	maxWindow   = 2 << 20
	maxGrowth   = 4 << 20 // of all windows of a session

	// frameSize fills one record of TLS. A session queues 64 frames, which a slow line must send within patience.
	frameSize = 16 << 10
	patience  = 2 * time.Minute
)

// Session carries streams from the client of a channel to its server.
type Session struct {
	mux   *yamux.Session
	guard *frameGuard
}

// Stream is one exchange. Close ends the writing, and Reset both directions at once.
type Stream interface {
	io.ReadWriteCloser
	Reset() error
}

// Multiplex turns the channel into a session, which owns it. A server resets the streams beyond the limit, and a client all
// that the server opens.
func (c *Channel) Multiplex(streams int) (*Session, error) {
	config := yamux.DefaultConfig()
	config.LogOutput, config.ReadBufSize = io.Discard, 0 // TLS has a buffer
	config.MaxMessageSize, config.ConnectionWriteTimeout = frameSize, patience
	config.AcceptBacklog, config.MaxIncomingStreams = streams, uint32(streams)
	config.InitialStreamWindowSize, config.MaxStreamWindowSize = firstWindow, maxWindow
	start := yamux.Server
	if c.isClient {
		start, config.MaxIncomingStreams = yamux.Client, 0
	}
	guard := &frameGuard{Conn: c}
	mux, err := start(guard, config, newGrowth())
	if err != nil {
		return nil, err
	}
	return &Session{mux, guard}, nil
}

// Open starts a stream, without a round trip.
func (s *Session) Open(ctx context.Context) (Stream, error) { return s.begin(s.mux.OpenStream(ctx)) }

// Accept waits for a stream, until the session ends.
func (s *Session) Accept() (Stream, error) { return s.begin(s.mux.AcceptStream()) }

// Done is closed when the session has ended.
func (s *Session) Done() <-chan struct{} { return s.mux.CloseChan() }

// Close ends all streams, and the connection.
func (s *Session) Close() error { return s.mux.Close() }

type stream struct{ *yamux.Stream }

func (s stream) Close() error { return s.CloseWrite() }

func (s *Session) begin(opened *yamux.Stream, err error) (Stream, error) {
	if err != nil {
		return nil, err
	}
	s.guard.spend(-streamCredit)
	return stream{opened}, nil
}
