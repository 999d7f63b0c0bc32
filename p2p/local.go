package p2p

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"

	"holdfast/p2p/admit"
	"holdfast/p2p/rpc"
	"holdfast/p2p/unixsock"
)

// This file holds which streams move their bytes to a Unix socket. Package unixsock says how they do.

// localSuffix names the variant of a protocol that begins with the offer of a socket.
const localSuffix = "/local"

// offersLocal reports whether a node is connected over loopback, and has listed the local variant of a protocol.
func (h *Host) offersLocal(p peer.ID, id protocol.ID) bool {
	if !unixsock.Supported || !slices.ContainsFunc(h.host.Network().ConnsToPeer(p), isOverLoopback) {
		return false
	}
	listed, _ := h.host.Peerstore().SupportsProtocols(p, id+localSuffix)
	return len(listed) > 0
}

func isOverLoopback(c network.Conn) bool {
	return !admit.IsRelayed(c) && scopeOfAddr(c.RemoteMultiaddr()) == loopback
}

// shortestStream opens the local variant of a protocol where that works, and the protocol itself otherwise.
func (h *Host) shortestStream(ctx context.Context, p peer.ID, id protocol.ID) (network.Stream, error) {
	if !h.offersLocal(p, id) {
		return h.newStream(ctx, p, id)
	}
	s, err := h.newStream(ctx, p, id+localSuffix)
	if err == nil {
		s, err = h.moveToSocket(ctx, s, unixsock.Offer)
	}
	notNegotiated := &network.StreamError{ErrorCode: network.StreamProtocolNegotiationFailed, Remote: true}
	hasNoSocket := isUnsupported(err) || errors.Is(err, notNegotiated) || errors.Is(err, unixsock.ErrHandshake)
	if hasNoSocket && ctx.Err() == nil {
		h.Log.Debug("no local socket", "peer", p, "error", err)
		_ = h.host.Peerstore().RemoveProtocols(p, id+localSuffix) // until the node lists it again
		return h.newStream(ctx, p, id)
	}
	return s, err
}

// answeringLocal returns the handler of a protocol's local variant.
func (h *Host) answeringLocal(f func(context.Context, Stream)) func(context.Context, Stream) {
	return func(ctx context.Context, st Stream) {
		s := st.(*stream)
		moved, err := h.moveToSocket(ctx, s.Stream, unixsock.Answer)
		if err != nil {
			return
		}
		s.Stream = moved
		_ = s.SetDeadline(time.Now().Add(h.timing.handler)) // a stream that is gone says so when it is read
		f(ctx, s)
	}
}

// moveToSocket runs one side of the handshake. It returns s itself if the offer is declined, and resets s on an error.
// The result has no deadline.
func (h *Host) moveToSocket(ctx context.Context, s network.Stream, handshake func(context.Context, io.ReadWriter) (*net.UnixConn, error)) (network.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, h.timing.handler)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = s.Reset() })()
	_ = s.SetDeadline(time.Time{})
	socket, err := handshake(ctx, s)
	if err != nil {
		_ = s.Reset()
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%w: %w", rpc.ErrTimeout, err)
		}
		return nil, fmt.Errorf("%w: %w", rpc.ErrBroken, err)
	}
	if socket == nil {
		return s, nil
	}
	moved := unixsock.Move(s, socket, h.traffic.MeterSocket(socket, s.Conn()))
	if !h.work.run(moved.Watch) {
		_ = moved.Reset()
		return nil, ErrClosed
	}
	return moved, nil
}

// hasSocket reports whether the stream's bytes have moved to a socket. That is cheaper to ask than its addresses.
func (s *stream) hasSocket() bool {
	_, moved := s.Stream.(*unixsock.Stream)
	return moved
}
