package p2p

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/netip"
	"time"

	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/client"
	circuitpb "github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/pb"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/util"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/p2p/admit"
)

// This file holds both ends of a circuit. They are libp2p's client of circuit v2, with this package's
// rules around its streams.

// maxCircuitMessage bounds a message of circuit v2, as libp2p does.
const maxCircuitMessage = 4096

// addCircuits lets the host dial through relays. A node also accepts circuits from its own relays, once it
// listens at circuitSuffix.
func addCircuits(h *Host, a *assembled) error {
	listener, err := client.New(stopHost{a, h}, a.upgrader)
	if err != nil {
		return err
	}
	if err := a.swarm.AddTransport(circuits{listener, a, h}); err != nil || !h.isNode() {
		return err
	}
	listener.Start()
	return nil
}

// circuits is the transport for circuit addresses.
type circuits struct {
	*client.Client
	host *assembled
	h    *Host
}

// Dial implements transport.Transport. It waits while the relay is full.
func (c circuits) Dial(ctx context.Context, a ma.Multiaddr, p peer.ID) (conn transport.CapableConn, err error) {
	ctx, cancel := c.h.trips.Within(ctx, c.h.timing.dial)
	defer cancel()
	err = c.h.whenRoom(ctx, func() (err error) {
		conn, err = c.dial(ctx, a, p)
		return err
	})
	return conn, err
}

// dial asks the relay once. Each dial has a client of its own: one client tries a peer's
// relays one after the other, so a silent relay would use up the time of the second.
func (c circuits) dial(ctx context.Context, a ma.Multiaddr, p peer.ID) (transport.CapableConn, error) {
	hop := &hopHost{Host: c.host, dial: ctx, ended: func(bool) {}}
	hop.opened = func(s network.Stream) {
		hop.keep, hop.ended = context.AfterFunc(ctx, func() { s.Reset() }), askOver(c.h.trips, s.Conn())
	}
	defer func() { hop.ended(false) }()
	dialer, err := client.New(hop, hopUpgrader{c.host.upgrader, hop})
	if err != nil {
		return nil, err
	}
	conn, err := dialer.Dial(ctx, a, p)
	if hop.keep != nil && !hop.keep() && err == nil {
		return nil, errors.Join(ctx.Err(), conn.Close())
	}
	return conn, err
}

// hopHost opens the stream to the relay for one dial.
type hopHost struct {
	host.Host
	dial   context.Context      // limits the opening of the stream, for which libp2p would allow five seconds
	opened func(network.Stream) // ends the stream with the dial; libp2p would wait a minute for an answer
	ended  func(answered bool)  // of the round trip to the circuit's other end
	keep   func() bool          // keeps the stream beyond the dial, and reports whether it is intact
}

// hopUpgrader notes when the other end has accepted a circuit.
type hopUpgrader struct {
	transport.Upgrader
	hop *hopHost
}

// Upgrade implements transport.Upgrader.
func (u hopUpgrader) Upgrade(
	ctx context.Context, t transport.Transport, c manet.Conn, dir network.Direction, p peer.ID, scope network.ConnManagementScope,
) (transport.CapableConn, error) {
	u.hop.ended(true)
	return u.Upgrader.Upgrade(ctx, t, c, dir, p, scope)
}

// NewStream implements host.Host. The dial guard judges the relay's address as for any other peer.
//
// SPEC: A relay is never dialled through another relay.
func (h *hopHost) NewStream(_ context.Context, p peer.ID, ids ...protocol.ID) (network.Stream, error) {
	if err := h.Connect(network.WithForceDirectDial(h.dial, "relay"), peer.AddrInfo{ID: p}); err != nil {
		return nil, err
	}
	s, err := h.Host.NewStream(network.WithNoDial(h.dial, "relay"), p, ids...)
	if err == nil {
		h.opened(s)
	}
	return s, err
}

// Network implements host.Host. A circuit that this host dials does not count as a connection from the relay's
// address: the limits for one address would allow only five new circuits a second.
func (h *hopHost) Network() network.Network { return hopNetwork{h.Host.Network()} }

type hopNetwork struct{ network.Network }

func (n hopNetwork) ResourceManager() network.ResourceManager {
	return admit.FromAnyAddress(n.Network.ResourceManager())
}

// stopHost is the host as the listener for circuits sees it.
type stopHost struct {
	host.Host
	h *Host
}

// SetStreamHandler implements host.Host.
//
// SPEC: A node accepts circuits only from the relays at which it has reserved.
func (o stopHost) SetStreamHandler(id protocol.ID, accept network.StreamHandler) {
	o.Host.SetStreamHandler(id, func(s network.Stream) {
		if !o.h.reservations.holds(s.Conn().RemotePeer()) {
			s.ResetWithError(network.StreamGated)
			return
		}
		from, err := readCaller(s, o.h.timing.prove)
		if err != nil {
			s.ResetWithError(network.StreamProtocolViolation)
			return
		}
		accept(from)
	})
}

// readCaller returns s as if it came from the caller's subnet, with port 0. All limits by address then
// apply to the caller and not to the relay. The relay is believed: it could cut every caller off anyway.
func readCaller(s network.Stream, limit time.Duration) (network.Stream, error) {
	if err := s.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return nil, err
	}
	var read bytes.Buffer
	var m circuitpb.StopMessage
	r := util.NewDelimitedReader(io.TeeReader(s, &read), maxCircuitMessage)
	defer r.Close()
	if err := r.ReadMsg(&m); err != nil {
		return nil, err
	}
	from, err := multiaddrOf(netip.AddrPortFrom(callerOf(m.GetPeer().GetAddrs(), s.Conn().RemoteMultiaddr()), 0))
	return callerStream{s, io.MultiReader(&read, s), callerConn{s.Conn(), from}}, err
}

// callerOf returns the subnet that a relay names. One that is nearer than the relay, such as loopback,
// would be exempt from limits: it counts as 0.0.0.0.
func callerOf(named [][]byte, relay ma.Multiaddr) netip.Addr {
	if len(named) > 0 {
		if a, err := ma.NewMultiaddrBytes(named[0]); err == nil {
			if at, isIP := endpoint(a); isIP && scopeOf(at.Addr()) >= scopeOfAddr(relay) {
				return at.Addr()
			}
		}
	}
	return netip.IPv4Unspecified()
}

type callerStream struct {
	network.Stream
	all  io.Reader // from the first byte
	conn network.Conn
}

func (s callerStream) Read(p []byte) (int, error) { return s.all.Read(p) }
func (s callerStream) Conn() network.Conn         { return s.conn }

type callerConn struct {
	network.Conn
	from ma.Multiaddr
}

func (c callerConn) RemoteMultiaddr() ma.Multiaddr { return c.from }
