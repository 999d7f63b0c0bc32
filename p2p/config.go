package p2p

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"

	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
	"holdfast/ledger"
	"holdfast/p2p/notice/partial"
	"holdfast/p2p/portmap"
)

// Config says who a host is and where it begins to look for others.
type Config struct {
	Key         ident.PrivateKey          // node key or device key: who the host is on every channel
	Listen      []string                  // multiaddrs, the only ones that are opened; none for a program that only dials
	Announce    []string                  // multiaddrs told to others instead of those listened on; optional
	Network     string                    // a client may leave it empty: it is then learned from the first bootstrap node that answers
	Bootstrap   []string                  // multiaddrs with /p2p/, direct or through a relay; none for a network's first node
	Reached     []string                  // what Host.Reached returned in an earlier run: where to look besides; optional
	Certificate ident.Signed              // node certificate for Key; nodes only, and what makes a host a node
	Space       func() int64              // free bytes, told to others; nodes only, optional
	State       func() (State, time.Time) // what this node announces, and until when; nodes only, optional
	Router      string                    // asked to pass the ports listened on to this host: portmap.Auto, or see portmap.Check; nodes only, optional
	Public      bool                      // must be false in this version: see the package's documentation
	Now         func() time.Time          // optional
	Rates       Rates                     // limits of all that is sent and received; optional

	// HostName is a DNS name of this node, which is told to others beside its addresses. Optional.
	HostName string

	// Book says where nodes were found before, and is told where they are found now. Optional.
	Book Book
	// Nodes are greeted at the start like those of Bootstrap, if Book has their addresses. Optional.
	Nodes []ident.PublicKey

	// Expects lists protocols, such as "shard/1", that every node speaks. A client that names some sends its
	// first request two round trips sooner, and keeps track of Host.Life. Optional, and not for nodes.
	Expects []string

	// Local lists protocols whose bytes this node exchanges over Unix sockets with programs of its own user and
	// machine. It has no effect outside Linux. Optional.
	Local []string

	// News is called when another node announces another state than before. It must not
	// wait for anything. Optional.
	News func()

	// Partial is what this node announces of a partial drain. Optional.
	Partial func() partial.Drain

	// Builds tells others that this node builds rows for writers, and serves its rows to other builders.
	Builds bool

	// Relay says whether this node relays now for admitted nodes that cannot be dialled. It is asked
	// often. Nil never relays.
	Relay func() bool

	// Relayed is called with the size of each piece that this node relays, and returns when the piece
	// may pass. An error ends the circuit. Optional.
	Relayed func(ctx context.Context, bytes int) error

	// Reserved is called when this node's own relays have changed. It must not wait. Optional.
	Reserved func()

	// Admit judges the certificate of another node, valid by itself: nil to let it in.
	// What it returns is told the node, and wraps ErrAdmission. It is asked often, and
	// also again about nodes that are in. Nil admits every operator.
	Admit func(cert ledger.NodeCertificate) error

	Log        *slog.Logger          // optional
	Registerer prometheus.Registerer // libp2p's metrics; optional
}

// settings is a Config that has been checked and read.
type settings struct {
	Config
	machine   sockets.Machine
	listen    []ma.Multiaddr
	announce  []ma.Multiaddr
	bootstrap []peer.AddrInfo
}

// check reads cfg. Every error wraps ErrConfig, or ErrCertificate or ErrNetwork for
// a certificate that other nodes would refuse.
func (cfg Config) check() (settings, error) {
	s := settings{Config: cfg}
	if cfg.Key.IsZero() {
		return s, fmt.Errorf("%w: no key", ErrConfig)
	}
	if cfg.Public {
		return s, fmt.Errorf("%w: public mode is not part of this version", ErrConfig)
	}
	if s.Now == nil {
		s.Now = time.Now
	}
	if s.Log == nil {
		s.Log = slog.New(slog.DiscardHandler)
	}
	if s.Space == nil {
		s.Space = func() int64 { return 0 }
	}
	if s.State == nil {
		s.State = func() (State, time.Time) { return Serving, time.Time{} }
	}
	if s.Partial == nil {
		s.Partial = func() partial.Drain { return partial.Drain{} }
	}
	if s.Admit == nil {
		s.Admit = func(ledger.NodeCertificate) error { return nil }
	}
	if s.Relayed == nil {
		s.Relayed = func(context.Context, int) error { return nil }
	}
	var err error
	if s.listen, err = parseListen(cfg.Listen); err != nil {
		return s, err
	}
	if s.announce, err = parseListen(cfg.Announce); err != nil {
		return s, err
	}
	if err := CheckHostName(cfg.HostName); err != nil {
		return s, err
	}
	if s.bootstrap, err = parseFull(cfg.Bootstrap); err != nil {
		return s, err
	}
	if len(cfg.Network) > ledger.MaxNetwork || strings.Trim(cfg.Network, networkAlphabet) != "" {
		return s, fmt.Errorf("%w: network name %.80q", ErrConfig, cfg.Network)
	}
	if s.Router != "" {
		if err := portmap.Check(s.Router); err != nil {
			return s, fmt.Errorf("%w: %w", ErrConfig, err)
		}
	}
	return s, s.checkNode()
}

// CheckRouter says whether Config.Router can be used.
func CheckRouter(where string) error { return portmap.Check(where) }

func (s settings) isNode() bool { return !s.Certificate.IsZero() }

func (s settings) checkNode() error {
	if !s.isNode() {
		return nil
	}
	if s.Network == "" || len(s.listen) == 0 {
		return fmt.Errorf("%w: a node needs a network and an address to listen on", ErrConfig)
	}
	_, err := checkCertificate(s.Certificate, s.Key.Public(), s.Network)
	return err
}

// networkAlphabet is what names of networks are made of (docs/spec/format.md, node
// certificate): they become part of protocol names.
const networkAlphabet = "abcdefghijklmnopqrstuvwxyz0123456789-"

// checkCertificate verifies that signed is a certificate for the node key of the channel, in
// a network; an empty name accepts any.
//
// SPEC: Expiry is not checked in a hello: a node with an expired certificate serves and
// votes, but gets no new shards.
func checkCertificate(signed ident.Signed, key ident.PublicKey, network string) (ledger.NodeCertificate, error) {
	var none ledger.NodeCertificate
	if signed.IsZero() {
		return none, ErrCertificate
	}
	c, err := ledger.VerifyNodeCertificate(signed)
	if err != nil {
		return none, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	return c, acceptable(c, key, network)
}

// judge verifies that signed is a certificate for the node key of the channel, of an operator
// who is let in.
func (h *Host) judge(signed ident.Signed, key ident.PublicKey) (ledger.NodeCertificate, error) {
	cert, err := checkCertificate(signed, key, h.Network())
	if err != nil {
		return ledger.NodeCertificate{}, err
	}
	known, _ := h.nodes.get(key)
	if o := known.Certificate.Operator; o != cert.Operator && known.Certificate.ValidAt(h.Now()) == nil {
		return ledger.NodeCertificate{}, fmt.Errorf("%w: of %s before, of %s now", ErrTwoOperators, o.Short(), cert.Operator.Short())
	}
	return cert, h.Admit(cert)
}

// welcome reports whether the operator of a node is still let in.
func (h *Host) welcome(cert ledger.NodeCertificate) bool { return h.Admit(cert) == nil }

// acceptable judges a certificate whose signature is right.
func acceptable(c ledger.NodeCertificate, key ident.PublicKey, network string) error {
	if c.Node != key {
		return fmt.Errorf("%w: made for node %s", ErrCertificate, c.Node.Short())
	}
	if network != "" && c.Network != network {
		return fmt.Errorf("%w: %q instead of %q", ErrNetwork, c.Network, network)
	}
	return nil
}

// Rates are what all connections of a host together may move in a second, in bytes; 0 is
// no limit.
type Rates struct{ Up, Down int64 }

// LeastRate is the smallest limit that leaves a transfer enough for its deadlines.
const LeastRate = 32 << 10
