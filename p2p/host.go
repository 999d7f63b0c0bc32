package p2p

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"

	dht "github.com/libp2p/go-libp2p-kad-dht"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"golang.org/x/sync/singleflight"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	machine "holdfast/internal/system/memory"
	"holdfast/internal/system/sockets"
	"holdfast/p2p/admit"
	"holdfast/p2p/conn"
	"holdfast/p2p/rpc"
)

// Host is one program's place in a network. Its methods may be called at the same
// time from many goroutines.
type Host struct {
	settings
	timing    timing
	runID     int64 // see Node.Run
	host      host.Host
	alive     context.Context // the host's own life; no caller's
	die       context.CancelFunc
	work      work
	nodes     *directory
	dials     *dialGuard
	shelf     *shelf
	bringers  bringers
	lookedUp  lookUps
	served    served
	walks     walks
	hellos    singleflight.Group
	seeking   singleflight.Group // of nodes that are not where they were
	life      singleflight.Group // of the question whether any node answers
	news      *signal            // the routing table has grown
	lost      chan struct{}
	publisher publisher
	memory    *memory
	traffic   *conn.Traffic
	trips     *pace.Trips
	silences  *silences
	givenUp   *silences // the nodes that stayed silent in a second round
	queues    rpc.Queues

	interfaces    func() []netip.Addr // this machine's addresses
	own           *ownAddrs
	prover        prover
	neighbourhood *neighbourhood
	routed        routed
	booking       booking
	dialling      dialling
	circuitUse    circuitUse
	reservations  *reservations // at relays, for this node
	relay         *relayService // for other nodes; nil if this one never relays
	services      []io.Closer   // of libp2p, which its host does not close

	mu        sync.Mutex
	network   string
	dht       *dht.IpfsDHT // nil until the network is known
	handlers  map[string]network.StreamHandler
	protected map[peer.ID]ident.PublicKey // with their operators
	cert      ident.Signed
	started   bool
}

// New makes a host and opens its addresses; from then on it answers others. It
// looks for nobody before Start. The context bounds New alone.
func New(ctx context.Context, cfg Config) (*Host, error) {
	return newHost(ctx, cfg, defaultTiming())
}

func newHost(ctx context.Context, cfg Config, t timing) (*Host, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	s, err := cfg.check()
	if err != nil {
		return nil, err
	}
	s.machine = sockets.Of(ctx)
	nodes := newDirectory()
	dials := newDialGuard(nodes, t)
	moved := conn.NewTraffic(s.Rates.Up, s.Rates.Down)
	if s.isEager() {
		moved.KeepLives()
	}
	own := newOwnAddrs(s.machine, s.announce, dials)
	if own.name = s.HostName; s.isNode() {
		own.routes = defaultRoutes(s.machine)
	}
	key, err := identity(s.Key)
	if err != nil {
		return nil, fmt.Errorf("read key: %w", err)
	}
	prover, err := newProver(key)
	if err != nil {
		return nil, err
	}
	transport, err := newTransport(s, t, dials, own, moved)
	if err != nil {
		return nil, err
	}
	h := &Host{
		settings: s, timing: t, host: transport, trips: transport.trips, cert: s.Certificate, traffic: moved, runID: 1 + rand.Int64N(1<<31),
		interfaces: own.interfaces, own: own, prover: prover, neighbourhood: newNeighbourhood(), reservations: newReservations(),
		nodes: nodes, dials: dials, news: newSignal(), lost: make(chan struct{}, 1), publisher: newPublisher(), memory: newMemory(),
		handlers: make(map[string]network.StreamHandler), protected: make(map[peer.ID]ident.PublicKey),
	}
	h.silences = silencesOf(ctx)
	h.givenUp = newSilences()
	h.trips.Follow(h.slowestTrip)
	h.shelf = newShelf(maxStored, machine.Pick(8<<20, 16<<20, maxStoredBytes), placeOf(transport.ID()), h.ownerOf)
	h.alive, h.die = context.WithCancel(sockets.On(context.Background(), s.machine))
	transport.Network().Notify(&network.NotifyBundle{ConnectedF: h.onConnect, DisconnectedF: h.onDisconnect})
	if err := openHost(h, transport); err != nil {
		return nil, errors.Join(err, h.Close())
	}
	return h, nil
}

// openHost sets up what a new host serves and whom it knows, and then listens.
func openHost(h *Host, transport *assembled) error {
	if t := h.timing; h.isNode() {
		gate := admit.NewGate(hellosInAll, hellosPerPeer)
		transport.SetStreamHandler(helloProtocol, h.limited(gate, t.hello, h.serveHello))
		h.handlers[dialBackProtocol] = h.limited(admit.NewGate(dialBacksInAll, dialBacksPerPeer), t.hello+t.reach, h.serveDialBack)
		h.handlers[peersProtocol] = h.limited(admit.NewGate(hellosInAll, hellosPerPeer), t.hello, h.servePeers)
	}
	if err := errors.Join(addCircuits(h, transport), addPunching(h, transport), h.addRelay()); err != nil {
		return fmt.Errorf("start network: %w", err)
	}
	if h.Config.Network != "" {
		if err := h.adopt(h.Config.Network); err != nil {
			return err
		}
	}
	for _, b := range h.bootstrap {
		h.configure(b.ID, b.Addrs)
	}
	h.recall(h.Config.Reached)
	h.openBook()
	addrs := slices.Clone(h.settings.listen)
	if h.isNode() {
		addrs = append(addrs, ma.StringCast(circuitSuffix))
	}
	if err := listen(transport, addrs); err != nil { // last, so that the first caller finds everything in place
		return err
	}
	h.dials.expect(slices.Concat(h.settings.announce, ma.FilterAddrs(transport.Network().ListenAddresses(), isTCP)))
	return nil
}

// configure notes addresses of p that a person gave. A circuit address also gives one of its relay.
func (h *Host) configure(p peer.ID, addrs []ma.Multiaddr) {
	key, err := keyOf(p)
	if err != nil || p == h.host.ID() {
		return
	}
	h.nodes.learn(key, formatAddrs(addrs))
	h.dials.expect(addrs)
	for _, a := range addrs {
		if relay, hop, ok := splitCircuit(a); ok {
			h.configure(relay, []ma.Multiaddr{hop})
		}
	}
}

// ID returns the public key that others know the host by.
func (h *Host) ID() ident.PublicKey { return h.Key.Public() }

// Network returns the network's name, or "" while a client has not learned it.
func (h *Host) Network() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.network
}

// Addrs returns the direct addresses that others can use, each with /p2p/ and the host's
// name: what a bootstrap list holds. A host that only dials has none.
func (h *Host) Addrs() []string {
	out := h.direct()
	for i := range out {
		out[i] += "/p2p/" + h.host.ID().String()
	}
	return out
}

func (h *Host) direct() []string {
	listening, _ := h.host.Network().InterfaceListenAddresses() // without them, the announced ones remain
	return formatAddrs(ma.FilterAddrs(h.own.forAll(listening), isTCP))
}

// claims returns the addresses that this host tells everybody.
func (h *Host) claims() []string {
	direct, via := h.direct(), formatAddrs(h.own.circuits())
	return append(direct[:min(len(direct), maxAddrs-len(via))], via...)
}

// claimsTo returns the addresses that this host tells a peer.
func (h *Host) claimsTo(p peer.ID) []string {
	listening, err := h.host.Network().InterfaceListenAddresses()
	if err != nil {
		return h.claims()
	}
	return formatAddrs(h.own.forPeer(p, listening))
}

func (h *Host) space() int64 { return max(h.Space(), 0) }

func (h *Host) certificate() ident.Signed {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.cert
}

// Renew replaces a node's certificate by one for the same node and network, as
// before the old one expires. Nodes that are connected learn of it by and by.
func (h *Host) Renew(cert ident.Signed) error {
	if !h.isNode() {
		return ErrNotNode
	}
	if _, err := checkCertificate(cert, h.ID(), h.Network()); err != nil {
		return fmt.Errorf("renew certificate: %w", err)
	}
	h.mu.Lock()
	h.cert = cert
	h.mu.Unlock()
	h.publisher.trigger()
	return nil
}

// Learn tells the host addresses of a node, from a profile or a kit, with or
// without /p2p/. They are tried; nothing is believed about the node before it has
// shown its certificate.
func (h *Host) Learn(node ident.PublicKey, addrs []string) error {
	p, err := peerOf(node)
	if err != nil {
		return err
	}
	if p == h.host.ID() {
		return nil
	}
	parsed := parseAddrs(p, addrs)
	if len(parsed) == 0 && len(addrs) > 0 {
		return fmt.Errorf("learn node %s: %w: no address can be used", node.Short(), ErrConfig)
	}
	h.configure(p, parsed)
	return nil
}

// adopt fixes the network, once, and starts its DHT and its protocols. It is an
// error that wraps ErrNetwork if the network is known to be another.
func (h *Host) adopt(name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.alive.Err() != nil:
		return ErrClosed
	case h.network == name:
		return nil
	case h.network != "":
		return fmt.Errorf("%w: %q instead of %q", ErrNetwork, name, h.network)
	}
	d, err := h.newDHT(name)
	if err != nil {
		return err
	}
	h.dht, h.network = d, name
	for protocol, serve := range h.handlers {
		h.host.SetStreamHandler(protocolID(name, protocol), serve)
	}
	return nil
}

// Close leaves the network: it ends all streams, waits for handlers and background
// work, and closes all sockets. Further calls do nothing.
func (h *Host) Close() error {
	if !h.work.close() {
		return nil
	}
	h.noteInBook()
	h.die()
	var errs []error
	if d := h.table(); d != nil {
		errs = append(errs, d.Close())
	}
	errs = append(errs, h.host.Close())
	for _, s := range h.services { // after the host, whose end frees their streams
		errs = append(errs, s.Close())
	}
	h.work.wait()
	return errors.Join(errs...)
}
