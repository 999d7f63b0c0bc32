package p2p

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/admit"
	"holdfast/p2p/notice/partial"
)

// helloProtocol has no network in its name: it is how a client learns the name.
const helloProtocol = protocol.ID("/holdfast/hello/1")

// maxHello bounds a hello: a certificate and 16 addresses take less than half.
const maxHello = 16 << 10

const helloVersion = 1

// lateHello is more than a request usually takes to arrive.
const lateHello = time.Second

// helloRequest is what whoever opens the stream says of himself. A client leaves
// out everything but the network, if it knows it, and its clock.
type helloRequest struct {
	V       uint64       `cbor:"v"`
	Network string       `cbor:"network,omitempty"`
	Cert    ident.Signed `cbor:"cert,omitzero"`
	Clock   int64        `cbor:"clock"` // milliseconds since 1970
	Space   int64        `cbor:"space,omitempty"`
	Addrs   []string     `cbor:"addrs,omitempty"`
	State   State        `cbor:"state,omitempty"`
	Until   int64        `cbor:"until,omitempty"`  // milliseconds since 1970
	Inside  []string     `cbor:"inside,omitempty"` // private addresses, for nodes that are seen at the same address
	Reads   int64        `cbor:"reads,omitempty"`  // the newest version of the charter that a node reads
	Relay   bool         `cbor:"relay,omitempty"`  // the node offers to relay
	Builds  bool         `cbor:"builds,omitempty"` // the node builds rows, and serves builders

	Closed   Families `cbor:"closed,omitempty"`   // in which others have failed to dial the node
	Reserved bool     `cbor:"reserved,omitempty"` // the node holds a reservation at the other side
	Run      int64    `cbor:"run,omitempty"`      // see Node.Run

	Partial bool  `cbor:"partial,omitempty"` // the node knows partial drains
	Giving  bool  `cbor:"giving,omitempty"`  // with From and To: see partial.Drain
	From    int64 `cbor:"from,omitempty"`
	To      int64 `cbor:"to,omitempty"`
}

// helloAnswer is the other side's. Refused tells why it does not accept the
// request's certificate or network; all else is said in any case.
type helloAnswer struct {
	V        uint64       `cbor:"v"`
	Network  string       `cbor:"network"`
	Cert     ident.Signed `cbor:"cert,omitzero"`
	Clock    int64        `cbor:"clock"`
	Space    int64        `cbor:"space,omitempty"`
	Addrs    []string     `cbor:"addrs,omitempty"`
	State    State        `cbor:"state,omitempty"`
	Until    int64        `cbor:"until,omitempty"`
	Observed string       `cbor:"observed,omitempty"` // the asker's address, as seen from here
	Reads    int64        `cbor:"reads,omitempty"`
	Refused  string       `cbor:"refused,omitempty"`
	Beside   []string     `cbor:"beside,omitempty"` // other nodes that are seen at the asker's address, with /p2p/

	Relay  bool              `cbor:"relay,omitempty"`
	Builds bool              `cbor:"builds,omitempty"`
	Behind []ident.PublicKey `cbor:"behind,omitempty"` // nodes that are reached through this one

	Closed   Families `cbor:"closed,omitempty"`
	Reserved bool     `cbor:"reserved,omitempty"`
	Run      int64    `cbor:"run,omitempty"`

	Partial bool  `cbor:"partial,omitempty"`
	Giving  bool  `cbor:"giving,omitempty"`
	From    int64 `cbor:"from,omitempty"`
	To      int64 `cbor:"to,omitempty"`
}

// sayHello exchanges hellos on an open connection and returns what the node says
// of itself, its certificate verified, and the connection's name. The network is
// the certificate's if this host knows none.
func (h *Host) sayHello(ctx context.Context, p peer.ID, key ident.PublicKey) (Node, string, error) {
	s, err := h.newStream(network.WithNoDial(ctx, "hello"), p, helloProtocol)
	if err != nil {
		return Node{}, "", openFailure(ctx, err)
	}
	defer s.Reset() // a second ending has no effect
	ctx, cancel := h.trips.ForAnswer(ctx, h.timing.hello+farExtra(s.Conn()))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { s.Reset() })
	defer stop()
	asked, begun, ended := h.Now(), time.Now(), askOver(h.trips, s.Conn())
	answer, err := h.exchange(&stream{Stream: s, remote: key})
	ended(err == nil)
	if err != nil && ctx.Err() != nil {
		return Node{}, "", failed(os.ErrDeadlineExceeded)
	}
	if err != nil {
		return Node{}, "", err
	}
	if !isNear(s.Conn()) {
		h.traffic.NoteTrip(p, time.Since(begun))
	}
	s.Close()
	n, err := h.readAnswer(key, s.Conn(), answer)
	if n.Skew < 0 { // the other clock was read at some time since the question; a paused machine makes that long
		n.Skew = min(n.Skew+max(n.Seen.Sub(asked), 0), 0)
	}
	return n, s.Conn().ID(), err
}

func (h *Host) exchange(s *stream) (helloAnswer, error) {
	var answer helloAnswer
	if err := wire.Send(s, h.request(s.Conn().RemotePeer())); err != nil {
		return answer, failed(err)
	}
	if err := s.CloseWrite(); err != nil {
		return answer, failed(err)
	}
	if err := readHello(s, &answer); err != nil {
		return answer, failed(err)
	}
	return answer, nil
}

// readHello reads a request or an answer.
func readHello(r io.Reader, v any) error {
	p, err := wire.ReadFrame(bufio.NewReader(r), maxHello)
	if err != nil {
		return err
	}
	return wire.DecodeVersion(p, helloVersion, v)
}

// failed sorts what can go wrong in a hello: bytes that are none, or silence.
func failed(err error) error {
	switch {
	case errors.Is(err, wire.ErrMalformed), errors.Is(err, wire.ErrTooLong), errors.Is(err, wire.ErrVersion):
		return fmt.Errorf("%w: %w", ErrHello, err)
	case errors.Is(err, ErrBusy), errors.Is(err, ErrUnreachable), errors.Is(err, ErrNotFound):
		return err
	}
	return fmt.Errorf("%w: no hello (%w)", ErrUnreachable, err)
}

func (h *Host) request(to peer.ID) helloRequest {
	r := helloRequest{V: helloVersion, Network: h.Network(), Clock: h.Now().UnixMilli()}
	if h.isNode() {
		r.Cert, r.Space, r.Addrs = h.certificate(), h.space(), h.claimsTo(to)
		r.State, r.Until = h.state()
		r.Run = h.runID
		d := h.Partial()
		r.Partial, r.Giving, r.From, r.To = true, d.Active, d.From, d.To
		r.Inside, r.Reads, r.Relay = h.inside(to), ledger.NewestCharter, h.relays()
		r.Builds, r.Closed, r.Reserved = h.Builds, h.own.closedIn(), h.reservations.holds(to)
	}
	return r
}

// readAnswer judges an answer that came over the channel of key.
func (h *Host) readAnswer(key ident.PublicKey, c network.Conn, a helloAnswer) (Node, error) {
	cert, err := h.judge(a.Cert, key)
	if err != nil {
		return Node{}, err
	}
	if a.Network != cert.Network {
		return Node{}, fmt.Errorf("%w: answers for %.80q with a certificate for %q", ErrNetwork, a.Network, cert.Network)
	}
	if a.Refused != "" {
		return Node{}, fmt.Errorf("%w: %.200q", ErrRefused, a.Refused)
	}
	source := sourceOfNode(c)
	if !admit.IsRelayed(c) { // the far end of a circuit cannot see where this host is
		if h.isNode() && h.own.see(cert.Operator, source, a.Observed) {
			h.publisher.trigger()
		}
		h.dials.port.see(c, a.Observed)
		h.meetBeside(a.Beside)
	}
	n := Node{Certificate: cert, Signed: a.Cert, Space: max(a.Space, 0), Source: source, Relay: a.Relay, Builds: a.Builds, Reads: max(a.Reads, ledger.CharterV1)}
	n.State, n.Until = readState(a.State, a.Until, h.Now())
	n.Closed, n.reserved, n.Run = a.Closed, a.Reserved, a.Run
	n.KnowsPartial, n.Partial = a.Partial, partial.Read(a.Giving, a.From, a.To)
	if !admit.IsRelayed(c) {
		n.behind = a.Behind[:min(len(a.Behind), reservationsInAll)]
	}
	n = h.seen(key, n, a.Addrs, a.Clock)
	h.meetRelayed(n)
	return n, nil
}

// sourceOfNode names the subnet that a node's word counts to. A relay could name any subnet for
// nodes that it invents.
//
// SPEC: All nodes that are heard over circuits count as one subnet.
func sourceOfNode(c network.Conn) string {
	if admit.IsRelayed(c) {
		return admit.UnknownSource
	}
	return admit.SourceOfConn(c)
}

// seen completes a node that has just spoken.
func (h *Host) seen(key ident.PublicKey, n Node, addrs []string, clock int64) Node {
	n.Seen = h.Now()
	n.Skew = time.UnixMilli(clock).Sub(n.Seen)
	if p, err := peerOf(key); err == nil {
		n.Addrs, n.Via = splitClaims(h.dials.claims(p, parseAddrs(p, addrs)))
		if a := h.provedAt(p, n); a != nil {
			n.Proved = a.String()
		}
	}
	return n
}

// serveHello answers whoever asks, and admits him if he is a node of this network.
func (h *Host) serveHello(_ context.Context, st Stream) {
	s := st.(*stream)
	var r helloRequest
	malformed := readHello(s, &r)
	if malformed != nil && !errors.Is(malformed, wire.ErrVersion) {
		h.Log.Debug("malformed hello", "peer", s.remote.Short(), "error", malformed)
		s.ResetWithError(network.StreamProtocolViolation)
		return
	}
	a := helloAnswer{
		V: helloVersion, Network: h.Network(), Cert: h.certificate(), Clock: h.Now().UnixMilli(),
		Space: h.space(), Addrs: h.claimsTo(s.Conn().RemotePeer()),
		Reads: ledger.NewestCharter, Relay: h.relays(), Builds: h.Builds, Behind: h.behind(),
		Closed: h.own.closedIn(), Reserved: h.reservations.holds(s.Conn().RemotePeer()), Run: h.runID,
	}
	a.State, a.Until = h.state()
	d := h.Partial()
	a.Partial, a.Giving, a.From, a.To = true, d.Active, d.From, d.To
	err := malformed
	if err == nil {
		err = h.receive(s, r)
	}
	if !admit.IsRelayed(s.Conn()) {
		a.Observed = s.Conn().RemoteMultiaddr().String()
		if err == nil {
			a.Beside = h.beside(s.Conn(), r.Inside)
		}
	}
	if err != nil {
		a.Refused = err.Error()
		h.Log.Debug("hello refused", "peer", s.remote.Short(), "error", err)
	}
	if err := wire.Send(s, a); err != nil {
		h.Log.Debug("answer hello", "peer", s.remote.Short(), "error", err)
		s.Reset()
	}
}

// receive judges a request. A client, without a certificate, is welcome and known
// no further.
func (h *Host) receive(s *stream, r helloRequest) error {
	if r.Network != "" && r.Network != h.Network() {
		return fmt.Errorf("%w: this is %q", ErrNetwork, h.Network())
	}
	if r.Cert.IsZero() {
		return nil
	}
	cert, err := h.judge(r.Cert, s.remote)
	if err != nil {
		return err
	}
	n := Node{Certificate: cert, Signed: r.Cert, Space: max(r.Space, 0), Source: sourceOfNode(s.Conn()), Relay: r.Relay, Builds: r.Builds, Reads: max(r.Reads, ledger.CharterV1)}
	n.State, n.Until = readState(r.State, r.Until, h.Now())
	n.Run = r.Run
	n.KnowsPartial, n.Partial = r.Partial, partial.Read(r.Giving, r.From, r.To)
	before, _ := h.nodes.get(s.remote)
	n.Closed, n.reserved, n.behind = r.Closed, r.Reserved, before.behind // only an answer names them
	n = h.seen(s.remote, n, r.Addrs, r.Clock)
	if known, ok := h.greeted(s.Conn().RemotePeer(), s.remote); ok && n.Skew < min(known.Skew, 0)-lateHello {
		// A late request looks like a slow clock. The last reading keeps its age, so that greet asks again.
		n.Skew, n.Seen = min(known.Skew, 0), known.Seen
	}
	h.admit(s.Conn().RemotePeer(), n, s.Conn().ID())
	return nil
}
