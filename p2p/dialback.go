package p2p

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/wire"
	"holdfast/p2p/admit"
)

// A node asks another one to dial it, because nobody can see from inside whether he
// can be reached from outside.
const (
	dialBackProtocol = "dialback/1"
	dialBackVersion  = 1
	maxDialBack      = 1 << 10

	// MaxPorts is how many ports one question may name.
	MaxPorts = 4

	dialBacksInAll   = 8
	dialBacksPerPeer = 1
)

type dialBackRequest struct {
	V      uint64   `cbor:"v"`
	Ports  []uint16 `cbor:"ports"`
	Claims bool     `cbor:"claims,omitempty"` // dial also the addresses that the asker claims
}

// claimsDialled says what came of dialling the addresses that the asker claims.
type claimsDialled uint64

const (
	claimsUnknown claimsDialled = iota // not tried, or none is of a family that both sides have
	claimsReached
	claimsFailed
)

// dialBackAnswer holds one outcome for each port, in the order of the question.
// Refused is set instead where nothing was dialled.
type dialBackAnswer struct {
	V        uint64   `cbor:"v"`
	Observed string   `cbor:"observed,omitempty"`
	Failures []string `cbor:"failures,omitempty"` // "" for a port that was reached
	Refused  string   `cbor:"refused,omitempty"`

	Claims  claimsDialled `cbor:"claims,omitempty"`
	Relayed bool          `cbor:"relayed,omitempty"` // a new circuit has led to the asker

	Open   Families `cbor:"open,omitempty"`   // in which the asker was reached where it claims to be
	Closed Families `cbor:"closed,omitempty"` // in which that has failed
}

// DialBack is what another node has found out about the way to this one.
type DialBack struct {
	Observed string         // the IP address that this host is seen at
	Ports    []PortReported // in the order of the question

	// Reached and Missed say whether the other node got through to this host where this host
	// says that it is. Both are false if it does not say, or cannot judge.
	Reached, Missed bool

	// Relayed says that the other node got through by one of this host's relays. The fields above
	// are about direct connections alone.
	Relayed bool

	// Open and Closed are the address families in which the other node got through, and in which it did not.
	// They are judged only for a host that claims both.
	Open, Closed Families
}

// PortReported is one port: reached if Failure is empty.
type PortReported struct {
	Port    uint16
	Failure string
}

// DialBack asks a node to open a new connection to each of these ports, at the address
// that it sees this host at, and one to this host where it says that it is. ErrRefused if the
// node does not do that for this host.
func (h *Host) DialBack(ctx context.Context, node ident.PublicKey, ports []uint16) (DialBack, error) {
	p, err := peerOf(node)
	if err != nil {
		return DialBack{}, err
	}
	if h.needsCircuit(p) && !h.isDirect(p) {
		return DialBack{}, fmt.Errorf("%w: it cannot see this node's address through a relay", ErrRefused)
	}
	// The node dials the addresses of the last hello, so that must be a new one.
	if _, err := h.greet(ctx, p, time.Nanosecond); err != nil {
		return DialBack{}, err
	}
	st, err := h.Open(ctx, node, dialBackProtocol)
	if err != nil {
		return DialBack{}, err
	}
	s := st.(*stream)
	defer s.Reset()
	ctx, cancel := h.trips.Within(ctx, h.timing.hello+h.timing.reach)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { s.Reset() })
	defer stop()
	var a dialBackAnswer
	if err := askDialBack(s, ports, &a); err != nil {
		return DialBack{}, fmt.Errorf("ask %s to dial back: %w", node.Short(), err)
	}
	s.Close()
	return readDialBack(a, ports)
}

func askDialBack(s *stream, ports []uint16, a *dialBackAnswer) error {
	if err := wire.Send(s, dialBackRequest{V: dialBackVersion, Ports: ports, Claims: true}); err != nil {
		return failed(err)
	}
	if err := s.CloseWrite(); err != nil {
		return failed(err)
	}
	r := bufio.NewReader(s)
	frame, err := wire.ReadFrame(r, maxDialBack)
	if err == nil {
		err = wire.DecodeVersion(frame, dialBackVersion, a)
	}
	if err != nil {
		return failed(err)
	}
	// Only then may this node ask again.
	switch _, err := r.ReadByte(); {
	case err == nil:
		return fmt.Errorf("%w: extra bytes after the answer", ErrHello)
	case err != io.EOF:
		return failed(err)
	}
	return nil
}

// readDialBack judges an answer. What it says is the other node's word.
func readDialBack(a dialBackAnswer, ports []uint16) (DialBack, error) {
	if a.Refused != "" {
		return DialBack{}, fmt.Errorf("%w: %.200q", ErrRefused, a.Refused)
	}
	ip, err := netip.ParseAddr(a.Observed)
	if err != nil || len(a.Failures) != len(ports) {
		return DialBack{}, fmt.Errorf("%w: %d outcomes for %d ports", ErrHello, len(a.Failures), len(ports))
	}
	out := DialBack{Observed: ip.String(), Reached: a.Claims == claimsReached, Missed: a.Claims == claimsFailed, Relayed: a.Relayed}
	out.Open, out.Closed = a.Open&bothFamilies, a.Closed&bothFamilies
	for i, port := range ports {
		out.Ports = append(out.Ports, PortReported{port, fmt.Sprintf("%.200s", a.Failures[i])})
	}
	return out, nil
}

// serveDialBack answers nodes that have said hello.
//
// SPEC: The responder dials only the address at which it sees the requester and, with
// claims, those it would dial anyway. Thus the request cannot be aimed at third parties.
func (h *Host) serveDialBack(ctx context.Context, st Stream) {
	s := st.(*stream)
	var q dialBackRequest
	frame, err := wire.ReadFrame(bufio.NewReader(s), maxDialBack)
	if err == nil {
		err = wire.DecodeVersion(frame, dialBackVersion, &q)
	}
	if err != nil {
		h.Log.Debug("malformed dial-back", "peer", s.remote.Short(), "error", err)
		s.Reset()
		return
	}
	a := h.dialBack(ctx, s, q)
	a.V = dialBackVersion
	if err := answerDialBack(s, a, h.timing.hello); err != nil {
		h.Log.Debug("answer dial-back", "peer", s.remote.Short(), "error", err)
		s.Reset()
	}
}

func (h *Host) dialBack(ctx context.Context, s *stream, q dialBackRequest) dialBackAnswer {
	p := s.Conn().RemotePeer()
	ip, err := manet.ToIP(s.Conn().RemoteMultiaddr())
	addr, ok := netip.AddrFromSlice(ip)
	switch {
	case !h.admitted(p):
		return dialBackAnswer{Refused: "only for nodes that have completed the hello exchange"}
	case admit.IsRelayed(s.Conn()):
		return dialBackAnswer{Refused: "your address cannot be seen through a relay"}
	case len(q.Ports) == 0 || len(q.Ports) > MaxPorts:
		return dialBackAnswer{Refused: fmt.Sprintf("%d ports, not 1 to %d", len(q.Ports), MaxPorts)}
	case err != nil || !ok:
		return dialBackAnswer{Refused: "your address is not an IP address"}
	}
	a := dialBackAnswer{Observed: addr.Unmap().String(), Failures: make([]string, len(q.Ports))}
	extra := h.extraToDial(ctx, s.Conn())
	direct, cancel := context.WithTimeout(ctx, h.timing.reach+extra)
	defer cancel()
	var claims sync.WaitGroup
	if q.Claims {
		h.dials.proofs.forgetFailure(p, s.Conn().Stat().Opened) // it may have been started since
		claims.Go(func() { a.Claims = h.dialClaims(direct, p) })
		claims.Go(func() { a.Open, a.Closed = h.dialFamilies(direct, p, s.remote) })
		if len(h.dials.known(p).Via) > 0 {
			h.dials.circuits.forgetFailure(p, s.Conn().Stat().Opened)
			claims.Go(func() { a.Relayed = h.dialRelays(ctx, p) })
		}
	}
	for i, port := range q.Ports {
		a.Failures[i] = dialFailure(h.dialPort(ctx, p, netip.AddrPortFrom(addr.Unmap(), port), extra))
	}
	claims.Wait()
	return a
}

// lagsInDial is how often a direct dial with its handshake may suffer the lag of one answer.
const lagsInDial = 3

// extraToDial returns what a direct dial back gets beyond its usual limit. A closed router lets that limit run out. If it
// grew with a third node's slow line, the asker would give up first, and never learn that it needs relays.
//
// SPEC: The limits of its direct dials grow only with its round trip to the requester.
func (h *Host) extraToDial(ctx context.Context, asker network.Conn) time.Duration {
	if isNear(asker) {
		return 0
	}
	begun := time.Now() // its queue may have filled only now
	if _, err := h.greet(ctx, asker.RemotePeer(), time.Nanosecond); err != nil {
		return 0
	}
	return lagsInDial * pace.LagOf(time.Since(begun))
}

// dialClaims dials a node where it says that it is, as whoever looks for it does. It is told
// whether that worked and nothing else, for it may have claimed the addresses of others.
func (h *Host) dialClaims(ctx context.Context, p peer.ID) claimsDialled {
	err := h.dialledDirectly(ctx, p, h.timing.fresh)
	switch {
	case err == nil:
		return claimsReached
	case errors.Is(err, ErrFamily), errors.Is(err, ErrClosed):
		return claimsUnknown
	}
	return claimsFailed
}

// dialRelays reports whether a new circuit leads to p.
func (h *Host) dialRelays(ctx context.Context, p peer.ID) bool {
	ctx, cancel := h.trips.Within(ctx, h.timing.reach)
	defer cancel()
	return h.dialledByCircuit(ctx, p, h.timing.fresh) == nil
}

func (h *Host) dialPort(ctx context.Context, p peer.ID, at netip.AddrPort, extra time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, h.timing.reach/MaxPorts+extra)
	defer cancel()
	return h.dialFresh(ctx, p, at)
}

// dialFailure is what the asker is told: no more than he needs, for the port may be
// somebody else's behind the same address.
func dialFailure(err error) string {
	var timeout net.Error
	switch {
	case err == nil:
		return ""
	case errors.Is(err, syscall.ECONNREFUSED):
		return "nothing listens there"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return "no answer"
	}
	return "this node does not answer there"
}

// answerDialBack gives the answer its own time. On a slow line, the dials may have used up that of the stream.
func answerDialBack(s *stream, a dialBackAnswer, limit time.Duration) error {
	if err := s.SetWriteDeadline(time.Now().Add(limit + farExtra(s.Conn()))); err != nil {
		return err
	}
	return wire.Send(s, a)
}
