package p2p

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	"github.com/multiformats/go-multistream"

	"holdfast/internal/system/sockets"
	"holdfast/p2p/conn"
)

// prover finds out whether a peer answers at an address, without a connection that lasts. The
// other side would use such a connection for streams of its own, which would break with it.
type prover struct{ tls *conn.Handshake }

func newProver(key crypto.PrivKey) (prover, error) {
	t, err := conn.NewHandshake(key, nil)
	if err != nil {
		return prover{}, fmt.Errorf("read key: %w", err)
	}
	return prover{t}, nil
}

// dialFresh dials p at an address, whatever connections there are, until p has proved its key.
func (h *Host) dialFresh(ctx context.Context, p peer.ID, at netip.AddrPort) error {
	if h.alive.Err() != nil {
		return ErrClosed
	}
	ctx, cancel := h.trips.Within(ctx, h.timing.prove)
	defer cancel()
	c, err := h.machine.Dial(ctx, "tcp", at.String(), sockets.Dialer{})
	if err != nil {
		return err
	}
	defer c.Close()
	stop := context.AfterFunc(ctx, func() { c.Close() })
	defer stop()
	if err = h.prover.hello(ctx, c, p); err == nil {
		h.dials.reached(p, at)
	}
	return err
}

// hello returns nil once p has proved its key at the other end of c.
func (r prover) hello(ctx context.Context, c net.Conn, p peer.ID) error {
	if err := multistream.SelectProtoOrFail(libp2ptls.ID, c); err != nil {
		return err
	}
	_, err := r.tls.SecureOutbound(ctx, helloOnly{c}, p)
	return err
}

// helloOnly sends the hello of a TLS handshake, by whose answer the other side proves its key,
// and nothing of what follows: for that side the handshake has been broken off.
type helloOnly struct{ net.Conn }

// helloRecord is the type of the record of TLS that has a hello.
const helloRecord = 22

func (c helloOnly) Write(p []byte) (int, error) {
	if len(p) > 0 && p[0] == helloRecord {
		return c.Conn.Write(p)
	}
	return len(p), nil
}
