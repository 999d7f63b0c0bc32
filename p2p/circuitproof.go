package p2p

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	circuitpb "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/proto"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/fan"
)

// This file holds the proof that a node can be reached through a relay.
//
// SPEC: A relayed node counts as dialled if it proves its key over a new circuit, through a relay that can be dialled directly.

var errNoCircuit = errors.New("the relay opened no circuit")

// dialledByCircuit is Dialled for circuit addresses alone.
func (h *Host) dialledByCircuit(ctx context.Context, p peer.ID, within time.Duration) error {
	return h.proved(ctx, h.dials.circuits, p, within, func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		failed := errNoCircuit
		for _, err := range fan.Out(parseAddrs(p, h.dials.known(p).Via), func(a ma.Multiaddr) error {
			return h.whenRoom(ctx, func() error { return h.freshCircuit(ctx, p, a, within) })
		}) {
			if err == nil {
				cancel()
				return nil
			}
			failed = err
		}
		if errors.Is(failed, ErrFamily) {
			return failed
		}
		return fmt.Errorf("%w (%v)", ErrUnreachable, failed)
	})
}

// freshCircuit opens a circuit to p, whatever connections there are, until p has proved its key.
func (h *Host) freshCircuit(ctx context.Context, p peer.ID, a ma.Multiaddr, within time.Duration) error {
	relay, hop, ok := splitCircuit(a)
	if !ok || !h.dials.InterceptAddrDial(p, a) {
		return errNoCircuit
	}
	next, id, ask := relay, protocol.ID(proto.ProtoIDv2Hop), askHop
	if relay == h.host.ID() {
		if !h.relays() {
			return errNoCircuit
		}
		next, id, ask = p, proto.ProtoIDv2Stop, askStop
	} else if err := h.relayDialled(ctx, relay, hop, within); err != nil {
		return err
	}
	s, err := h.host.NewStream(network.WithNoDial(ctx, "circuit"), next, id)
	if err != nil {
		return err
	}
	defer s.Reset()
	defer context.AfterFunc(ctx, func() { s.Reset() })()
	if err := ask(s, p); err != nil {
		return err
	}
	return h.prover.hello(ctx, streamConn{s}, p)
}

// relayDialled connects to a relay, and makes sure that others could do so too.
func (h *Host) relayDialled(ctx context.Context, relay peer.ID, hop ma.Multiaddr, within time.Duration) error {
	if to, isIP := endpoint(hop); isIP && !hasFamily(h.interfaces(), to.Addr()) {
		return ErrFamily
	}
	h.noteWay(relay, []ma.Multiaddr{hop})
	if _, err := h.greet(ctx, relay, 0); err != nil {
		return err
	}
	return h.dialledDirectly(ctx, relay, within)
}

// askHop asks a relay for a circuit to p.
func askHop(s network.Stream, p peer.ID) error {
	m := circuitpb.HopMessage{Type: circuitpb.HopMessage_CONNECT.Enum(), Peer: util.PeerInfoToPeerV2(peer.AddrInfo{ID: p})}
	r := util.NewDelimitedReader(s, maxCircuitMessage)
	defer r.Close()
	if err := util.NewDelimitedWriter(s).WriteMsg(&m); err != nil {
		return err
	}
	err := r.ReadMsg(&m)
	return circuitStatus(m.GetStatus(), err)
}

// askStop offers a circuit to a node whose relay this host is.
func askStop(s network.Stream, _ peer.ID) error {
	m := circuitpb.StopMessage{Type: circuitpb.StopMessage_CONNECT.Enum(), Peer: util.PeerInfoToPeerV2(peer.AddrInfo{ID: s.Conn().LocalPeer()})}
	r := util.NewDelimitedReader(s, maxCircuitMessage)
	defer r.Close()
	if err := util.NewDelimitedWriter(s).WriteMsg(&m); err != nil {
		return err
	}
	err := r.ReadMsg(&m)
	return circuitStatus(m.GetStatus(), err)
}

func circuitStatus(status circuitpb.Status, err error) error {
	if err == nil && status != circuitpb.Status_OK {
		return fmt.Errorf("%w: %s", errNoCircuit, status)
	}
	return err
}

// streamConn is a stream as the connection below a handshake.
type streamConn struct{ network.Stream }

func (streamConn) LocalAddr() net.Addr  { return &net.TCPAddr{} }
func (streamConn) RemoteAddr() net.Addr { return &net.TCPAddr{} }
