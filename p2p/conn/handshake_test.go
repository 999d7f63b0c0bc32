//go:build slow

package conn

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// connected returns both ends of a connection, which do not wait for each other's reads.
func connected(t *testing.T) (a, b net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if a, err = net.Dial("tcp", l.Addr().String()); err == nil {
		b, err = l.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	return a, b
}

// A channel's certificate that was made by a wrong clock, hours or decades off, is as good as
// any other, at both ends of the channel; another peer's is not.
func TestHandshakeKnowsNoTime(t *testing.T) {
	here, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ours, err := NewHandshake(here, nil)
	if err != nil {
		t.Fatal(err)
	}
	there, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	id, err := peer.IDFromPrivateKey(there)
	if err != nil {
		t.Fatal(err)
	}
	year := 365 * 24 * time.Hour
	for _, ahead := range []time.Duration{2 * time.Hour, -150 * year, 30 * year, 0} {
		for _, side := range []struct {
			name   string
			theirs func(net.Conn, *tls.Config) *tls.Conn
		}{{"inbound", tls.Client}, {"outbound", tls.Server}} {
			made := time.Now().Add(ahead)
			theirs, err := libp2ptls.NewIdentity(there, libp2ptls.WithCertTemplate(&x509.Certificate{
				SerialNumber: big.NewInt(7), Subject: pkix.Name{SerialNumber: "7"}, NotBefore: made.Add(-time.Hour), NotAfter: made.Add(100 * year),
			}))
			if err != nil {
				t.Fatal(err)
			}
			for expected, good := range map[peer.ID]bool{id: true, ours.local: false} {
				a, b := connected(t)
				ended := make(chan error, 1)
				go func() {
					config, _ := theirs.ConfigForPeer(ours.local)
					ended <- side.theirs(b, config).HandshakeContext(t.Context())
					_ = b.Close()
				}()
				secure := ours.SecureInbound
				if side.name == "outbound" {
					secure = ours.SecureOutbound
				}
				c, err := secure(t.Context(), a, expected)
				if good != (err == nil) || good && (c.RemotePeer() != id || !c.RemotePublicKey().Equals(there.GetPublic())) {
					t.Errorf("%s, a clock that is %v ahead, expected %v: %v", side.name, ahead, good, err)
				}
				if err := a.Close(); err != nil {
					t.Error(err)
				}
				if err := <-ended; good && err != nil {
					t.Errorf("%s, a clock that is %v ahead: the other end says %v", side.name, ahead, err)
				}
			}
		}
	}
}

// strange is a connection whose bytes make whoever reads them panic.
type strange struct{ net.Conn }

func (strange) Read([]byte) (int, error) { panic("a certificate that no parser expects") }

// A panic over what a stranger sends ends the handshake, and not the program.
func TestHandshakeSurvivesPanics(t *testing.T) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	ours, err := NewHandshake(key, nil)
	if err != nil {
		t.Fatal(err)
	}
	a, b := connected(t)
	defer a.Close()
	defer b.Close()
	if c, err := ours.SecureInbound(t.Context(), strange{a}, ""); err == nil || c != nil {
		t.Errorf("inbound: %v, %v", c, err)
	}
	if c, err := ours.SecureOutbound(t.Context(), strange{b}, ours.local); err == nil || c != nil {
		t.Errorf("outbound: %v, %v", c, err)
	}
}
