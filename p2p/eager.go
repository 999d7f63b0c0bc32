package p2p

import (
	"context"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/multiformats/go-multistream"
)

// This file holds how a client with Config.Expects saves the round trip in which libp2p learns a node's protocols.

func (s settings) isEager() bool { return len(s.Expects) > 0 }

// connectTo returns when there is a connection.
func (h *Host) connectTo(ctx context.Context, info peer.AddrInfo) error {
	if !h.isEager() {
		return h.host.Connect(ctx, info)
	}
	h.host.Peerstore().AddAddrs(info.ID, info.Addrs, peerstore.TempAddrTTL)
	_, err := h.host.Network().DialPeer(ctx, info.ID)
	return err
}

// newStream opens a stream on a connection. If the node's protocols are not known yet and this one is
// expected, a refusal comes with the first read.
func (h *Host) newStream(ctx context.Context, p peer.ID, id protocol.ID) (network.Stream, error) {
	expected := id == helloProtocol || slices.ContainsFunc(h.Expects, func(name string) bool { return h.protocolID(name) == id })
	if listed, _ := h.host.Peerstore().GetProtocols(p); !h.isEager() || !expected || len(listed) > 0 {
		return h.host.NewStream(ctx, p, id)
	}
	s, err := h.host.Network().NewStream(ctx, p)
	if err != nil {
		return nil, err
	}
	if err := s.SetProtocol(id); err != nil {
		_ = s.Reset()
		return nil, err
	}
	return eagerStream{s, multistream.NewMSSelect(s, id)}, nil
}

// eagerStream names its protocol with the first write.
type eagerStream struct {
	network.Stream
	lazy multistream.LazyConn
}

func (s eagerStream) Read(p []byte) (int, error)  { return s.lazy.Read(p) }
func (s eagerStream) Write(p []byte) (int, error) { return s.lazy.Write(p) }

func (s eagerStream) CloseWrite() error {
	_ = s.lazy.Flush() // a failure shows in the next read
	return s.Stream.CloseWrite()
}

// agreeLimit is how long Close waits for the node to agree to the protocol.
const agreeLimit = 10 * time.Second

func (s eagerStream) Close() error {
	_ = s.SetReadDeadline(time.Now().Add(agreeLimit))
	return s.lazy.Close()
}
