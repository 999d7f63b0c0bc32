package p2p

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"

	"holdfast/p2p/admit"
	"holdfast/p2p/unixsock"
)

// Handle serves a protocol such as "shard/1" (/holdfast/<network>/shard/1 on the
// wire) with f, in a goroutine for each stream. Above a limit for each peer, and
// one for all, streams are turned away at once; their openers get ErrBusy. A second
// call for the same protocol replaces the handler.
//
// The context that f gets ends with the host, or when the stream loses its place to another
// subnet. The stream comes with a deadline of a minute in both directions, which f renews as it
// makes progress; it is closed when f returns, or reset if the host is going away.
func (h *Host) Handle(protocol string, f func(ctx context.Context, s Stream)) {
	gate := admit.NewGate(streamsInAll, streamsPerPeer)
	if unixsock.Supported && slices.Contains(h.Local, protocol) {
		h.register(protocol+localSuffix, h.limited(gate, h.timing.handler, h.answeringLocal(f)))
	}
	h.register(protocol, h.limited(gate, h.timing.handler, f))
}

func (h *Host) register(protocol string, serve network.StreamHandler) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.handlers[protocol] = serve
	if h.network != "" {
		h.host.SetStreamHandler(protocolID(h.network, protocol), serve)
	}
}

// limited wraps f: limit, deadline, and only then the first read. The place is free again
// before the end of the stream is sent, so that whoever has seen that may ask again.
func (h *Host) limited(g *admit.Gate, deadline time.Duration, f func(context.Context, Stream)) network.StreamHandler {
	return func(s network.Stream) {
		key, err := keyOf(s.Conn().RemotePeer())
		if err != nil {
			s.ResetWithError(network.StreamGated)
			return
		}
		ctx, cancel := context.WithCancel(h.alive)
		defer cancel()
		leave, ok := g.Admit(s, cancel)
		if !ok {
			return
		}
		defer leave()
		if !h.work.begin() {
			s.ResetWithError(network.StreamShutdown)
			return
		}
		defer h.work.end()
		defer h.served.begin(key, admit.SourceOfConn(s.Conn()))()
		if s.SetDeadline(time.Now().Add(deadline+farExtra(s.Conn()))) != nil {
			s.Reset()
			return
		}
		serve(ctx, &stream{Stream: s, remote: key, sender: h.senderFor(s)}, func(ctx context.Context, st Stream) {
			f(ctx, st)
			leave()
		})
	}
}

func serve(ctx context.Context, s *stream, f func(context.Context, Stream)) {
	f(ctx, s)
	if ctx.Err() != nil {
		s.Reset() // what was cut short must not look complete
		return
	}
	s.Close()
}

// protocolID returns the name on the wire, or "" while the network is unknown.
func (h *Host) protocolID(name string) protocol.ID {
	if network := h.Network(); network != "" {
		return protocolID(network, name)
	}
	return ""
}

func protocolID(network, name string) protocol.ID {
	return protocol.ID("/holdfast/" + network + "/" + name)
}

func isUnsupported(err error) bool {
	var unsupported multistream.ErrNotSupported[protocol.ID]
	return errors.As(err, &unsupported)
}
