package conn

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	tptu "github.com/libp2p/go-libp2p/p2p/net/upgrader"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// This file holds the one rule of what proves who is at the other end of a channel: the
// node's or device's key, and no clock.
//
// Handshake is libp2p's TLS, and the same on the wire. libp2p's own refuses a peer that was
// started within the last hours by a clock that is ahead of this one, and is refused where
// this one is ahead: two hours, as on a computer whose clock runs on local time, are enough
// to reach nobody. What a channel's certificate says of time is signed by nobody but itself.
type Handshake struct {
	identity *libp2ptls.Identity
	local    peer.ID
	protos   []string // of the muxers, as TLS negotiates them, and libp2p's own last
}

// plainProto is what is negotiated where the muxer is to be agreed upon later.
const plainProto = "libp2p"

// NewHandshake returns the handshake of a key. It offers the muxers during TLS; there may be none.
func NewHandshake(key crypto.PrivKey, muxers []tptu.StreamMuxer) (*Handshake, error) {
	h := &Handshake{}
	var err error
	if h.local, err = peer.IDFromPrivateKey(key); err != nil {
		return nil, err
	}
	template, err := timeless()
	if err != nil {
		return nil, err
	}
	if h.identity, err = libp2ptls.NewIdentity(key, libp2ptls.WithCertTemplate(template)); err != nil {
		return nil, err
	}
	for _, m := range muxers {
		h.protos = append(h.protos, string(m.ID))
	}
	h.protos = append(h.protos, plainProto)
	return h, nil
}

// timeless is a certificate that even peers which check its dates accept whatever their clocks and
// this one say.
func timeless() (*x509.Certificate, error) {
	limit := big.NewInt(1 << 62)
	serial, err := rand.Int(rand.Reader, limit)
	if err != nil {
		return nil, err
	}
	subject, err := rand.Int(rand.Reader, limit)
	if err != nil {
		return nil, err
	}
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{SerialNumber: subject.String()},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
	}, nil
}

// ID implements sec.SecureTransport.
func (h *Handshake) ID() protocol.ID { return libp2ptls.ID }

// SecureInbound implements sec.SecureTransport.
func (h *Handshake) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return h.secure(ctx, c, p, tls.Server)
}

// SecureOutbound implements sec.SecureTransport.
func (h *Handshake) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return h.secure(ctx, c, p, tls.Client)
}

// secure shakes hands with p, or with anybody if that is empty. The connection is the
// caller's to close, also after an error. What a stranger sends ends no program, even where it
// makes a parser of certificates panic.
func (h *Handshake) secure(ctx context.Context, c net.Conn, p peer.ID, side func(net.Conn, *tls.Config) *tls.Conn) (_ sec.SecureConn, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic in TLS handshake: %v", r)
		}
	}()
	config, _ := h.identity.ConfigForPeer(p)
	config.NextProtos = h.protos
	out := &channel{local: h.local}
	config.VerifyPeerCertificate = func(raw [][]byte, _ [][]*x509.Certificate) error { return out.identify(raw, p) }
	out.Conn = side(c, config)
	if err := out.Conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	if proto := out.Conn.ConnectionState().NegotiatedProtocol; proto != plainProto {
		out.state = network.ConnectionState{StreamMultiplexer: protocol.ID(proto), UsedEarlyMuxerNegotiation: proto != ""}
	}
	return out, nil
}

// channel is a connection whose other end is proved.
type channel struct {
	*tls.Conn
	local, remote peer.ID
	key           crypto.PubKey
	state         network.ConnectionState
}

// identify finds out whose key has signed for the channel, and holds it against who is
// expected. What it refuses with is not an error of x509, which TLS would tell the peer.
func (c *channel) identify(raw [][]byte, expected peer.ID) error {
	key, err := signerOf(raw)
	if err != nil {
		return fmt.Errorf("identify peer: %s", err)
	}
	if c.remote, err = peer.IDFromPublicKey(key); err != nil {
		return fmt.Errorf("identify peer: %s", err)
	}
	if expected != "" && c.remote != expected {
		return sec.ErrPeerIDMismatch{Expected: expected, Actual: c.remote}
	}
	c.key = key
	return nil
}

// signerOf verifies a channel's certificate, at whatever time that says it holds.
func signerOf(raw [][]byte) (crypto.PubKey, error) {
	if len(raw) != 1 {
		return nil, fmt.Errorf("%d certificates in place of one", len(raw))
	}
	cert, err := x509.ParseCertificate(raw[0])
	if err != nil {
		return nil, err
	}
	now := time.Now()
	cert.NotBefore, cert.NotAfter = now.Add(-time.Hour), now.Add(time.Hour) // what is signed are the bytes
	return libp2ptls.PubKeyFromCertChain([]*x509.Certificate{cert})
}

// LocalPeer implements sec.SecureConn.
func (c *channel) LocalPeer() peer.ID { return c.local }

// RemotePeer implements sec.SecureConn.
func (c *channel) RemotePeer() peer.ID { return c.remote }

// RemotePublicKey implements sec.SecureConn.
func (c *channel) RemotePublicKey() crypto.PubKey { return c.key }

// ConnState implements sec.SecureConn.
func (c *channel) ConnState() network.ConnectionState { return c.state }
