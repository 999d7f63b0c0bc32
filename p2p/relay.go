package p2p

import (
	"bytes"
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	circuitpb "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p/admit"
)

// This file holds for whom a node relays. Circuits have no limit of time or size, since shards travel
// over them; Config.Relayed slows them instead.
//
// SPEC: A relay holds 64 reservations, 16 of one subnet, and 192 circuits, 96 of one subnet.
const (
	reservationsInAll     = 64
	reservationsPerSubnet = 16
	circuitsInAll         = 192
	circuitsPerSubnet     = 96
	circuitsOfOne         = 48 // of one caller, and of the nodes of one subnet
	relayBuffer           = 32 << 10

	// reservationLife is long because the reserving node holds it against its own clock. A reservation
	// ends with its connection.
	reservationLife = 365 * 24 * time.Hour
)

// relayService is libp2p's relay with this package's rules.
type relayService struct {
	host.Host
	h *Host

	mu       sync.Mutex
	reserved map[peer.ID]string // with their subnets
}

// addRelay starts the relay of a node that may ever be one.
func (h *Host) addRelay() error {
	if h.Relay == nil || !h.isNode() {
		return nil
	}
	h.relay = &relayService{Host: h.host, h: h, reserved: make(map[peer.ID]string)}
	r, err := relay.New(h.relay, relay.WithACL(h.relay), relay.WithResources(relay.Resources{
		ReservationTTL: reservationLife, MaxReservations: 4 * reservationsInAll, MaxCircuits: circuitsInAll, BufferSize: relayBuffer,
		MaxReservationsPerIP: 4 * reservationsInAll, MaxReservationsPerASN: 4 * reservationsInAll, // AllowReserve is stricter
	}))
	if err == nil {
		h.services = append(h.services, r)
	}
	return err
}

// relays reports whether this node relays now. One that needs relays itself does not.
func (h *Host) relays() bool { return h.relay != nil && !h.reservations.isWanted() && h.Relay() }

// AllowReserve implements relay.ACLFilter.
//
// SPEC: Only an admitted node that has said hello may reserve.
func (r *relayService) AllowReserve(p peer.ID, a ma.Multiaddr) bool {
	if !r.h.relays() || !r.h.admitted(p) {
		return false
	}
	at, _ := endpoint(a)
	source, same := admit.SourceOf(at.Addr()), 0
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.reserved, func(other peer.ID, _ string) bool {
		return other == p || !r.h.admitted(other) || r.h.dials.known(other).left
	})
	for _, from := range r.reserved {
		if from == source {
			same++
		}
	}
	if len(r.reserved) >= reservationsInAll || same >= reservationsPerSubnet {
		return false
	}
	r.reserved[p] = source
	return true
}

// AllowConnect implements relay.ACLFilter. Any key may call: a recovery has none that is known.
func (r *relayService) AllowConnect(_ peer.ID, _ ma.Multiaddr, to peer.ID) bool {
	return r.h.relays() && r.h.welcome(r.h.dials.known(to).Certificate)
}

// Relaying returns the nodes that depend on this relay now.
func (h *Host) Relaying() []ident.PublicKey {
	return h.reservedBy(func(e entry) bool { return slices.Contains(e.Relays(), h.ID()) })
}

// behind returns the nodes that accept circuits through this one, also those that need it for one address family only.
func (h *Host) behind() []ident.PublicKey { return h.reservedBy(h.isUsedBy) }

func (h *Host) isUsedBy(e entry) bool { return e.reserved || slices.Contains(e.Relays(), h.ID()) }

func (h *Host) reservedBy(chosen func(entry) bool) (out []ident.PublicKey) {
	if !h.relays() {
		return nil
	}
	h.relay.mu.Lock()
	reserved := slices.Collect(maps.Keys(h.relay.reserved))
	h.relay.mu.Unlock()
	for _, p := range reserved {
		if e := h.dials.known(p); h.admitted(p) && chosen(e) {
			out = append(out, e.Certificate.Node)
		}
	}
	slices.SortFunc(out, ident.PublicKey.Compare)
	return out
}

// SetStreamHandler implements host.Host. A caller's stream keeps its place for as long as its circuit lasts.
//
// SPEC: Nodes may take half of the circuits, so that backups and restores find room.
func (r *relayService) SetStreamHandler(id protocol.ID, serve network.StreamHandler) {
	all := admit.NewGate(circuitsInAll, circuitsOfOne).PerSubnet(circuitsPerSubnet)
	nodes := admit.NewGate(circuitsInAll/2, circuitsOfOne).PerSubnet(circuitsOfOne)
	r.Host.SetStreamHandler(id, func(s network.Stream) {
		gates := []*admit.Gate{all}
		if r.h.admitted(s.Conn().RemotePeer()) {
			gates = []*admit.Gate{nodes, all}
		}
		ctx, cancel := context.WithCancel(r.h.alive)
		use, leaves := admit.NewUse(r.h.timing.yield), []func(){cancel}
		end := func() {
			for _, leave := range leaves {
				leave()
			}
		}
		for _, g := range gates {
			leave, ok := g.AdmitWhileUsed(s, cancel, use)
			if !ok {
				end()
				return
			}
			leaves = append(leaves, leave)
		}
		serve(hopStream{s, func(n int) error { defer use.Note(n); return r.h.Relayed(ctx, n) }, end})
	})
}

// hopStream is the caller's side of a circuit. Every relayed byte is read from it or written to it once.
type hopStream struct {
	network.Stream
	pay func(n int) error
	end func()
}

func (s hopStream) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p)
	if err == nil {
		err = s.pay(n)
	}
	return n, err
}

func (s hopStream) Write(p []byte) (int, error) {
	if err := s.pay(len(p)); err != nil {
		return 0, err
	}
	return s.Stream.Write(p)
}

func (s hopStream) Close() error { s.end(); return s.Stream.Close() }
func (s hopStream) Reset() error { s.end(); return s.Stream.Reset() }

// NewStream implements host.Host. It opens the reserved node's side of a circuit.
func (r *relayService) NewStream(ctx context.Context, p peer.ID, ids ...protocol.ID) (network.Stream, error) {
	s, err := r.Host.NewStream(ctx, p, ids...)
	if err != nil {
		return nil, err
	}
	return &stopStream{Stream: s, request: new(bytes.Buffer), net: r.Network()}, nil
}

// stopStream adds the caller's subnet to the relay's request, in which libp2p names only the caller's key.
type stopStream struct {
	network.Stream
	net     network.Network
	request *bytes.Buffer // held until the relay waits for the answer; nil after that
}

func (s *stopStream) Write(p []byte) (int, error) {
	if s.request != nil {
		return s.request.Write(p)
	}
	return s.Stream.Write(p)
}

func (s *stopStream) Read(p []byte) (int, error) {
	if s.request != nil {
		if err := s.sendRequest(); err != nil {
			return 0, err
		}
	}
	return s.Stream.Read(p)
}

func (s *stopStream) sendRequest() error {
	r := util.NewDelimitedReader(s.request, maxCircuitMessage)
	defer r.Close()
	s.request = nil
	var m circuitpb.StopMessage
	if err := r.ReadMsg(&m); err != nil {
		return err
	}
	for _, c := range s.net.ConnsToPeer(peer.ID(m.GetPeer().GetId())) {
		subnet, err := netip.ParsePrefix(admit.SourceOfConn(c))
		if err != nil || admit.IsRelayed(c) {
			continue
		}
		if a, err := multiaddrOf(netip.AddrPortFrom(subnet.Addr(), 0)); err == nil {
			m.Peer.Addrs = [][]byte{a.Bytes()}
		}
	}
	return util.NewDelimitedWriter(s.Stream).WriteMsg(&m)
}
