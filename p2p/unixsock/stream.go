package unixsock

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
)

// endLimit is how much later than its socket a libp2p stream may end.
const endLimit = 10 * time.Second

// Stream is a libp2p stream whose bytes go over a socket.
type Stream struct {
	network.Stream
	socket  *net.UnixConn
	metered net.Conn // the socket, with its bytes counted

	ended chan struct{} // closed once end is set
	end   error         // why the libp2p stream has failed; nil if the peer has closed it in order
}

// Move joins a stream that has no deadline, and the socket of its handshake. The caller must run Watch.
func Move(s network.Stream, socket *net.UnixConn, metered net.Conn) *Stream {
	return &Stream{Stream: s, socket: socket, metered: metered, ended: make(chan struct{})}
}

// Watch returns when the libp2p stream ends. If that was reset or has lost its connection, Watch closes the socket.
func (s *Stream) Watch() {
	defer close(s.ended)
	_, err := io.ReadFull(s.Stream, make([]byte, 1))
	if err == io.EOF { // an error that wraps it comes from a broken connection
		return
	}
	s.end = cmp.Or(err, network.ErrReset) // a byte beside the socket breaks the protocol
	_ = s.metered.Close()
}

// Read returns io.EOF only if the peer has closed the libp2p stream, since a socket also ends when its process is killed.
func (s *Stream) Read(p []byte) (int, error) {
	n, err := s.metered.Read(p)
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	if errors.Is(err, io.EOF) {
		return n, cmp.Or(s.failure(), io.EOF)
	}
	return n, cmp.Or(s.failure(), network.ErrReset)
}

func (s *Stream) Write(p []byte) (int, error) {
	n, err := s.metered.Write(p)
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	return n, cmp.Or(s.failure(), network.ErrReset)
}

// failure waits for the end of the libp2p stream, and returns nil if the peer has closed it in order.
func (s *Stream) failure() error {
	select {
	case <-s.ended:
		return s.end
	case <-time.After(endLimit):
		return network.ErrReset
	}
}

// CloseWrite implements network.Stream.
func (s *Stream) CloseWrite() error {
	_ = s.socket.CloseWrite() // the libp2p stream says why it is gone
	return s.Stream.CloseWrite()
}

// Close implements network.Stream.
func (s *Stream) Close() error {
	_ = s.metered.Close()
	return s.Stream.Close()
}

// Reset implements network.Stream.
func (s *Stream) Reset() error {
	_ = s.metered.Close()
	return s.Stream.Reset()
}

// SetDeadline implements network.Stream.
func (s *Stream) SetDeadline(t time.Time) error { return s.metered.SetDeadline(t) }

// SetReadDeadline implements network.Stream.
func (s *Stream) SetReadDeadline(t time.Time) error { return s.metered.SetReadDeadline(t) }

// SetWriteDeadline implements network.Stream.
func (s *Stream) SetWriteDeadline(t time.Time) error { return s.metered.SetWriteDeadline(t) }
