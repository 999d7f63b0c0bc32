package direct

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"

	"holdfast/internal/ident"
	"holdfast/p2p/conn"
)

// ErrOtherKey says that the peer is not the one that was expected.
var ErrOtherKey = errors.New("the peer has another key")

// Identity proves one key to peers. It is safe for concurrent use.
type Identity struct{ handshake *conn.Handshake }

// NewIdentity makes the certificate of a key.
func NewIdentity(key ident.PrivateKey) (*Identity, error) {
	if key.IsZero() {
		return nil, fmt.Errorf("make certificate: %w", ident.ErrKey)
	}
	seed := key.Seed()
	private, err := crypto.UnmarshalEd25519PrivateKey(ed25519.NewKeyFromSeed(seed[:]))
	if err != nil {
		return nil, fmt.Errorf("make certificate: %w", err)
	}
	handshake, err := conn.NewHandshake(private, nil)
	if err != nil {
		return nil, fmt.Errorf("make certificate: %w", err)
	}
	return &Identity{handshake}, nil
}

// Channel is an encrypted connection whose other end is proved.
type Channel struct {
	net.Conn
	Peer ident.PublicKey

	below    net.Conn
	isClient bool
}

// Close ends the connection without TLS's last message, which would wait for a peer that does not read.
func (c *Channel) Close() error { return c.below.Close() }

// Client shakes hands with the expected key. It shows its own key to no other. After an error the caller closes c.
func (i *Identity) Client(ctx context.Context, c net.Conn, expected ident.PublicKey) (*Channel, error) {
	public, err := crypto.UnmarshalEd25519PublicKey(expected[:])
	if err != nil {
		return nil, fmt.Errorf("name peer: %w", err)
	}
	id, err := peer.IDFromPublicKey(public)
	if err != nil {
		return nil, fmt.Errorf("name peer: %w", err)
	}
	secured, err := i.handshake.SecureOutbound(ctx, c, id)
	switch {
	case errors.As(err, new(sec.ErrPeerIDMismatch)):
		return nil, ErrOtherKey
	case err != nil:
		return nil, err
	}
	return &Channel{Conn: secured, Peer: expected, below: c, isClient: true}, nil
}

// Server shakes hands with any Ed25519 key. After an error the caller closes c.
func (i *Identity) Server(ctx context.Context, c net.Conn) (*Channel, error) {
	secured, err := i.handshake.SecureInbound(ctx, c, "")
	if err != nil {
		return nil, err
	}
	public := secured.RemotePublicKey()
	raw, err := public.Raw()
	if err != nil || public.Type() != crypto.Ed25519 || len(raw) != ed25519.PublicKeySize {
		return nil, fmt.Errorf("identify peer: %w", ident.ErrKey)
	}
	key, err := ident.PublicKeyFromBytes(ident.PublicKey(raw).Bytes())
	if err != nil {
		return nil, fmt.Errorf("identify peer: %w", err)
	}
	return &Channel{Conn: secured, Peer: key, below: c}, nil
}
