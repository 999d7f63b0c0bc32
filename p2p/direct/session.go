package direct

import (
	"context"
	"io"
	"time"

	"github.com/libp2p/go-yamux/v5"
)

const (
	// A window is what a stream may send ahead, and so what its reader may have to hold. The server's is yamux's least.
	// The client's grows on a long line.
	serverWindow = 256 << 10
	clientWindow = 1 << 20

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
	config.InitialStreamWindowSize, config.MaxStreamWindowSize = serverWindow, serverWindow
	start := yamux.Server
	if c.isClient {
		start, config.MaxIncomingStreams, config.MaxStreamWindowSize = yamux.Client, 0, clientWindow
	}
	guard := &frameGuard{Conn: c}
	mux, err := start(guard, config, nil)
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
