package p2p

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/event"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/core/transport"
	"github.com/libp2p/go-libp2p/p2p/host/autonat"
	basichost "github.com/libp2p/go-libp2p/p2p/host/basic"
	"github.com/libp2p/go-libp2p/p2p/host/eventbus"
	"github.com/libp2p/go-libp2p/p2p/host/peerstore/pstoremem"
	rcmgr "github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/p2p/net/swarm"
	tptu "github.com/libp2p/go-libp2p/p2p/net/upgrader"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
	ma "github.com/multiformats/go-multiaddr"
	"github.com/prometheus/client_golang/prometheus"

	"holdfast/internal/pace"
	"holdfast/internal/system/sockets"
	"holdfast/p2p/admit"
	"holdfast/p2p/conn"
)

// parts are what a libp2p host is made of.
type parts struct {
	machine  sockets.Machine
	key      crypto.PrivKey
	security sec.SecureTransport
	muxers   []tptu.StreamMuxer
	gater    connmgr.ConnectionGater // nil lets everyone pass
	addrs    basichost.AddrsFactory  // nil announces the listening addresses
	known    func(peer.ID) bool      // whose addresses are never forgotten for room; nil keeps all that are heard
	dial     time.Duration
	dialer   tcp.ContextDialer
	metrics  prometheus.Registerer // nil for none
	early    bool                  // see conn.Early
}

// assembled is a libp2p host, with the parts that further transports need.
type assembled struct {
	*basichost.BasicHost
	swarm    *swarm.Swarm
	upgrader transport.Upgrader
	trips    *pace.Trips
	forced   work // see Connect
	endDials context.CancelFunc
}

// assembly is a host being put together. It remembers what must be closed if a later step fails.
type assembly struct {
	parts
	opened []io.Closer
	open   context.Context // ends all dials
	trips  *pace.Trips
}

// assemble starts a libp2p host that speaks TCP and listens nowhere yet. It does not call libp2p.New,
// which links QUIC, WebRTC and a dependency injector into the program even where none of them is used.
func assemble(p parts) (*assembled, error) {
	open, endDials := context.WithCancel(sockets.On(context.Background(), p.machine))
	a := assembly{parts: p, open: open, trips: new(pace.Trips)}
	h, err := a.host()
	if err != nil {
		endDials()
		for _, c := range slices.Backward(a.opened) {
			err = errors.Join(err, c.Close())
		}
		return nil, err
	}
	h.endDials = endDials
	return h, nil
}

func (a *assembly) host() (*assembled, error) {
	bus := a.bus()
	sw, err := a.swarm(bus)
	if err != nil {
		return nil, err
	}
	upgrader, err := a.addTCP(sw)
	if err != nil {
		return nil, err
	}
	conns, err := admit.NewConnManager()
	if err != nil {
		return nil, err
	}
	a.opened = append(a.opened, conns)
	h, err := basichost.NewHost(sw, &basichost.HostOpts{
		EventBus: bus, ConnManager: conns, AddrsFactory: a.addrs, UserAgent: "holdfast", NegotiationTimeout: libp2pLimit,
		EnableMetrics: a.metrics != nil, PrometheusRegisterer: a.metrics,
	})
	if err != nil {
		return nil, err
	}
	sw.SetStreamHandler(admit.Inbound(sw.StreamHandler()))
	h.Start()
	a.opened = []io.Closer{h} // it closes all its parts
	return &assembled{BasicHost: h, swarm: sw, upgrader: upgrader, trips: a.trips}, a.declareReachable(h)
}

func (a *assembly) bus() event.Bus {
	if a.metrics == nil {
		return eventbus.NewBus()
	}
	return eventbus.NewBus(eventbus.WithMetricsTracer(eventbus.NewMetricsTracer(eventbus.WithRegisterer(a.metrics))))
}

func (a *assembly) swarm(bus event.Bus) (*swarm.Swarm, error) {
	id, err := peer.IDFromPrivateKey(a.key)
	if err != nil {
		return nil, err
	}
	peers, err := pstoremem.NewPeerstore()
	if err != nil {
		return nil, err
	}
	a.opened = append(a.opened, peers)
	if err := errors.Join(peers.AddPrivKey(id, a.key), peers.AddPubKey(id, a.key.GetPublic())); err != nil {
		return nil, err
	}
	limits, err := admit.NewResourceManager()
	if err != nil {
		return nil, err
	}
	a.opened = append(a.opened, limits)
	opts := []swarm.Option{
		swarm.WithResourceManager(limits), swarm.WithConnectionGater(a.gater),
		swarm.WithDialRanker(preferTCP), swarm.WithDialTimeout(a.longestDial()), swarm.WithDialTimeoutLocal(a.longestDial()),
	}
	if a.metrics != nil {
		rcmgr.MustRegisterWith(a.metrics)
		opts = append(opts, swarm.WithMetricsTracer(swarm.NewMetricsTracer(swarm.WithRegisterer(a.metrics))))
	}
	var sw *swarm.Swarm
	var book certifiedStore = peers
	if a.known != nil {
		book = newAddrBook(peers, func(p peer.ID) bool { return a.known(p) || sw.Connectedness(p) == network.Connected })
	}
	if sw, err = swarm.NewSwarm(id, book, bus, opts...); err != nil {
		return nil, err
	}
	a.opened = append(a.opened, sw)
	return sw, nil
}

func (a *assembly) addTCP(sw *swarm.Swarm) (transport.Upgrader, error) {
	upgrader, err := tptu.New([]sec.SecureTransport{a.security}, a.muxers, nil, sw.ResourceManager(), a.gater, tptu.WithAcceptTimeout(libp2pLimit))
	if err != nil {
		return nil, err
	}
	dialer := tcp.WithDialerForAddr(func(ma.Multiaddr) (tcp.ContextDialer, error) { return timedDialer{a.dialer, a.trips, a.dial}, nil })
	overTCP := upgrader
	if a.early {
		overTCP = conn.Early(upgrader)
	}
	direct, err := tcp.NewTCPTransport(overTCP, sw.ResourceManager(), nil, dialer, tcp.WithConnectionTimeout(a.longestDial()))
	if err != nil {
		return nil, err
	}
	return upgrader, sw.AddTransport(machineTCP{direct, overTCP, a.open, a.trips, a.dial})
}

// longestDial keeps libp2p's limits for a dial out of the way. The transports have their own, which grow on a slow line.
func (a *assembly) longestDial() time.Duration { return a.dial + pace.LongestStretch }

// declareReachable keeps libp2p from probing: package wayin of the node finds out whether others can dial it.
func (a *assembly) declareReachable(h *basichost.BasicHost) error {
	opts := []autonat.Option{autonat.WithReachability(network.ReachabilityPublic)}
	if a.metrics != nil {
		opts = append(opts, autonat.WithMetricsTracer(autonat.NewMetricsTracer(autonat.WithRegisterer(a.metrics))))
	}
	nat, err := autonat.New(h, opts...)
	if err != nil {
		return err
	}
	h.SetAutoNat(nat)
	return nil
}
