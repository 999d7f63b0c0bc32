package conn

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/transport"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
	manet "github.com/multiformats/go-multiaddr/net"
	"github.com/multiformats/go-multistream"

	"holdfast/internal/wire"
)

var errNoTLS = errors.New("the peer does not agree to TLS")

// Early returns an upgrader that begins TLS without waiting for the peer to agree to it, which saves a round
// trip. There is no other choice, and the bytes on the wire are the same.
func Early(u transport.Upgrader) transport.Upgrader { return earlyUpgrader{u} }

type earlyUpgrader struct{ transport.Upgrader }

// Upgrade implements transport.Upgrader.
func (u earlyUpgrader) Upgrade(ctx context.Context, t transport.Transport, c manet.Conn, dir network.Direction, p peer.ID, scope network.ConnManagementScope) (transport.CapableConn, error) {
	if dir == network.DirOutbound {
		c = &early{Conn: c, advanced: agreement(), owed: agreement()}
	}
	return u.Upgrader.Upgrade(ctx, t, c, dir, p, scope)
}

// agreement is a peer's answer to the proposal of TLS.
func agreement() []byte {
	return wire.AppendFrame(wire.AppendFrame(nil, []byte(multistream.ProtocolID+"\n")), []byte(libp2ptls.ID+"\n"))
}

// early is a connection that reads the agreement at once, and compares it with the peer's when that arrives.
type early struct {
	manet.Conn
	advanced []byte // not yet read from here
	owed     []byte // not yet read from the peer
}

func (c *early) Read(p []byte) (int, error) {
	if len(c.advanced) > 0 {
		n := copy(p, c.advanced)
		c.advanced = c.advanced[n:]
		return n, nil
	}
	for len(c.owed) > 0 {
		got := make([]byte, len(c.owed))
		n, err := io.ReadAtLeast(c.Conn, got, 1)
		if err != nil {
			return 0, err
		}
		if !bytes.HasPrefix(c.owed, got[:n]) {
			return 0, errNoTLS
		}
		c.owed = c.owed[n:]
	}
	return c.Conn.Read(p)
}
