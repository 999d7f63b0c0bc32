package p2p

import (
	"context"
	"fmt"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	"github.com/libp2p/go-libp2p/core/protocol"

	"holdfast/p2p/admit"
)

var errRelayed = fmt.Errorf("%w: the DHT does not ask relayed nodes", ErrUnreachable)

// guard is the host as the DHT sees it. The DHT puts into its routing table every
// peer that answers it; with a guard it asks nobody who has not shown a valid
// certificate. Its own filter would not do: it is asked only once, when a peer
// appears, before there is any certificate, and not at all for peers that a look-up
// comes across.
type guard struct {
	host.Host
	h *Host
}

// Peerstore leaves out what must not be told to everybody.
func (g *guard) Peerstore() peerstore.Peerstore { return toldPeers{g.Host.Peerstore(), g.h.dials} }

// Connect also exchanges hellos.
func (g *guard) Connect(ctx context.Context, info peer.AddrInfo) error {
	g.Host.Peerstore().AddAddrs(info.ID, info.Addrs, peerstore.TempAddrTTL)
	return g.meet(ctx, info.ID)
}

// NewStream makes sure of the hello first: a peer may be connected without one.
func (g *guard) NewStream(ctx context.Context, p peer.ID, protocols ...protocol.ID) (network.Stream, error) {
	if err := g.meet(ctx, p); err != nil {
		return nil, err
	}
	if !g.h.servesDHT(p) { // its hello has said so
		return nil, errRelayed
	}
	s, err := g.Host.NewStream(network.WithNoDial(ctx, "hellos were exchanged"), p, protocols...)
	if err != nil {
		return nil, err
	}
	return newTrimmed(s, peersInAnswer, func() int { return maxAnswered }), nil
}

// meet exchanges hellos with p. A node that has just failed is not tried again: a
// look-up should not wait for it twice.
func (g *guard) meet(ctx context.Context, p peer.ID) error {
	key, err := keyOf(p)
	if err != nil {
		return err
	}
	if !g.h.servesDHT(p) {
		return errRelayed
	}
	if g.h.knownToFail(key) {
		return fmt.Errorf("%w: the last attempt failed moments ago", ErrUnreachable)
	}
	_, err = g.h.greet(ctx, p, 0)
	return err
}

// SetStreamHandler puts limits before the DHT's own handler, which sets its own
// deadlines: on how many streams there are, and on what they make it take memory for.
func (g *guard) SetStreamHandler(id protocol.ID, serve network.StreamHandler) {
	large := admit.NewGate(largeAnswers, largeAnswersPerPeer)
	g.Host.SetStreamHandler(id, admit.NewGate(streamsInAll, streamsPerPeer).Before(func(s network.Stream) {
		p := s.Conn().RemotePeer()
		serve(newTrimmed(large.Answering(s), peersInRequest, func() int {
			if g.h.admitted(p) {
				return maxBrought
			}
			return maxQuestion
		}))
	}))
}
