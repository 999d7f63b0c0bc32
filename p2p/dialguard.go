package p2p

import (
	"crypto/sha256"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
	"holdfast/p2p/admit"
)

// What is dialled at once of what is claimed and not proved; beyond it each further dial
// waits twice as long as the one before.
const (
	dialsPerAddr = 4 // a node that was made anew stands where the records of its predecessors point
	dialsPerPeer = 16
	dialsPerHost = admit.ConnsPerIP // several nodes behind one address; loopback is exempt
	maxWatched   = 1 << 14          // addresses, hosts and peers that are remembered
	portsInARow  = 16
)

// dialGuard decides whom this host connects to. libp2p dials whatever it has heard, from
// the peer itself, its record, or any other node, and asks here before each address.
//
// An address that was configured is dialled. An address that is claimed is dialled
// if it is at least as public as the one that the peer was seen at, and as the most public
// one that any node was seen at for a peer that was not seen yet; or if it is private, the peer
// is said to be behind the same router, and the port is one at which this host listens or looks
// for nodes. Where that is not the address
// that the peer was seen at, attempts are counted over all peers that claim it.
type dialGuard struct {
	nodes *directory // knows what was configured
	wait  timing     // between attempts that lead nowhere
	now   func() time.Time

	proofs   *proofs              // of peers that were dialled directly
	circuits *proofs              // of peers that were dialled through a relay
	families map[Families]*proofs // of peers that were dialled in one family
	port     *punchPort           // from which this host dials

	mu       sync.Mutex
	ports    map[uint16]bool // of nodes, as far as this host was configured
	seen     map[peer.ID]sighting
	farthest scope            // of nodes
	inside   map[peer.ID]bool // that are said to be behind the same router as this host
	tried    map[any]strikes  // by peer.ID and claimed
	allowed  map[allowance]allowed
}

// claimed is a netip.AddrPort, or a netip.Prefix, that peers of an operator claim.
type claimed struct {
	by ident.PublicKey // zero for peers of which no certificate is known
	at any
}

// sighting is where a peer has proved its key last.
type sighting struct {
	at  netip.Addr
	far scope
}

var _ connmgr.ConnectionGater = (*dialGuard)(nil)

// strikes are attempts that have not led to anything yet.
type strikes struct {
	n int
	attempt
	by      peer.ID
	crowded bool // of a peer: see crowdedOut
}

func newDialGuard(nodes *directory, t timing) *dialGuard {
	t.retryMax *= 3 // with the pause of whoever dials, a node that is back is tried within five minutes
	return &dialGuard{
		nodes: nodes, wait: t, now: time.Now, proofs: newProofs(), circuits: newProofs(), port: newPunchPort(),
		ports: make(map[uint16]bool), seen: make(map[peer.ID]sighting), inside: make(map[peer.ID]bool), tried: make(map[any]strikes),
		allowed: make(map[allowance]allowed), families: map[Families]*proofs{IPv4: newProofs(), IPv6: newProofs()},
	}
}

// expect notes the ports of configured addresses: other nodes may listen at the same ones.
func (g *dialGuard) expect(addrs []ma.Multiaddr) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range addrs {
		g.ports[tcpPort(a)] = true
	}
}

// InterceptAddrDial is asked before each address, names resolved. A circuit address opens no socket
// itself: its relay's address is judged and counted when the relay is dialled.
func (g *dialGuard) InterceptAddrDial(p peer.ID, a ma.Multiaddr) bool {
	if admit.HasCircuit(a) {
		relay, _, ok := splitCircuit(a)
		return ok && relay != p && (configured(p, g.known(p), a) || len(g.claims(p, []ma.Multiaddr{a})) > 0)
	}
	to, ok := endpoint(a)
	if !ok {
		return false
	}
	known := g.known(p)
	if configured(p, known, a) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case !g.plausible(p, to):
		return false
	case g.seen[p].at == to.Addr(), g.now().Before(g.allowed[allowance{p, to}].until):
		return true
	}
	return g.afford(p, known.Certificate.Operator, to)
}

// allowance is a dial that a walk has paid for.
type allowance struct {
	peer peer.ID
	at   netip.AddrPort
}

type allowed struct {
	by    ident.PublicKey
	as    peer.ID
	until time.Time
}

// allow counts an attempt to the subnet that has named a peer, as if that were an operator, and reports
// whether it may be made. Strangers can use up the attempts for unknown certificates, and withhold the
// record that would give the peer its own. A name is judged when it is dialled.
func (g *dialGuard) allow(source string, p peer.ID, a ma.Multiaddr) bool {
	to, isIP := endpoint(a)
	if !isIP || isCircuit(a) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	pays := allowed{by: sha256.Sum256([]byte(source)), as: peer.ID(source) + p, until: g.now().Add(g.wait.walk)}
	if !g.plausible(p, to) || !g.afford(pays.as, pays.by, to) {
		return false
	}
	forgetOne(g.allowed, allowance{p, to})
	g.allowed[allowance{p, to}] = pays
	return true
}

// plausible reports whether p may claim an address. The lock is held.
func (g *dialGuard) plausible(p peer.ID, to netip.AddrPort) bool {
	far := scopeOf(to.Addr())
	return far >= g.near(p) || far == private && g.inside[p] && g.usual(to.Port())
}

// isBeside notes that a peer is said to be behind the same router as this host.
func (g *dialGuard) isBeside(p peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	forgetOne(g.inside, p)
	g.inside[p] = true
}

// usual reports whether nodes may listen at a port: several on one machine take ports in a
// row. Below 1024, where neighbours have nothing in common, it has to be the very port. The
// lock is held.
func (g *dialGuard) usual(port uint16) bool {
	if g.ports[port] {
		return true
	}
	for p := range g.ports {
		if min(p, port) >= 1024 && max(p, port)-min(p, port) <= portsInARow {
			return true
		}
	}
	return false
}

// near is the least public scope of an address that p may claim, wherever it listens. The
// lock is held.
func (g *dialGuard) near(p peer.ID) scope {
	if s, ok := g.seen[p]; ok {
		return s.far
	}
	if g.farthest == nowhere {
		return public
	}
	return g.farthest
}

// farthestNode returns the most public scope at which any node was seen.
func (g *dialGuard) farthestNode() scope {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.farthest
}

// forAll leaves out what is nearer than that.
func (g *dialGuard) forAll(addrs []ma.Multiaddr) []ma.Multiaddr {
	far := g.farthestNode()
	return ma.FilterAddrs(addrs, func(a ma.Multiaddr) bool { return scopeOfAddr(a) >= far })
}

// distanceOf returns the scope at which a peer is seen.
func (g *dialGuard) distanceOf(p peer.ID) scope {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.near(p)
}

// known is what the directory has of a peer.
func (g *dialGuard) known(p peer.ID) entry {
	key, err := keyOf(p)
	if err != nil {
		return entry{}
	}
	e, _ := g.nodes.get(key)
	return e
}

// configured reports whether an address of p was typed or proved, or resolves a name that was typed.
func configured(p peer.ID, known entry, a ma.Multiaddr) bool {
	return slices.ContainsFunc(parseAddrs(p, known.given()), func(l ma.Multiaddr) bool {
		_, isIP := endpoint(l)
		return l.Equal(a) || !isIP && !isCircuit(l) && l[1].Equal(&a[len(a)-1])
	})
}

// afford counts an attempt, unless there were too many. The lock is held.
func (g *dialGuard) afford(p peer.ID, operator ident.PublicKey, to netip.AddrPort) bool {
	now := g.now()
	if last := g.tried[claimed{operator, to}]; last.by == p && now.Sub(last.last) < g.wait.dial {
		return true // the same attempt asks again
	}
	limits := map[any]int{claimed{operator, to}: dialsPerAddr}
	if now.Sub(g.tried[p].last) >= g.wait.retryMin { // else it is the next address of the same attempt
		limits[p] = dialsPerPeer
	}
	if scopeOf(to.Addr()) > loopback {
		limits[claimed{operator, hostOf(to.Addr())}] = dialsPerHost
	}
	for what, free := range limits {
		if s := g.tried[what]; s.n >= free && now.Before(s.next) {
			s = g.tried[p]
			s.crowded = what != any(p) && operator.IsZero()
			forgetOne(g.tried, any(p))
			g.tried[p] = s
			return false
		}
	}
	for what, free := range limits {
		s := g.tried[what]
		if now.Sub(s.last) > 2*g.wait.retryMax {
			s = strikes{}
		}
		if s.n++; s.n >= free {
			s.attempt = s.attempt.after(now, g.wait)
		}
		s.last, s.by = now, p
		forgetOne(g.tried, what)
		g.tried[what] = s
	}
	return true
}

// crowdedOut reports, once, whether p was not dialled because others whose certificates are
// not known either are said to be where it is. Its certificate gives it attempts of its own.
func (g *dialGuard) crowdedOut(p peer.ID) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	s, ok := g.tried[p]
	if !ok || !s.crowded {
		return false
	}
	s.crowded = false
	g.tried[p] = s
	return true
}

// hostOf is one host, or the network of one, where it has as many addresses as it likes.
func hostOf(ip netip.Addr) netip.Prefix {
	bits := 64
	if ip.Is4() {
		bits = 32
	}
	host, _ := ip.Prefix(bits) // fits by what was asked
	return host
}

// forgetOne makes room for a key: any other goes, so that none can be chosen to.
func forgetOne[K comparable, V any](m map[K]V, key K) {
	if _, ok := m[key]; ok || len(m) < maxWatched {
		return
	}
	for other := range m {
		delete(m, other)
		return
	}
}

// InterceptSecured is told of every peer that has proved its key, and where it is. A circuit does not show
// where the peer is, and a punch does not show that it can be dialled.
func (g *dialGuard) InterceptSecured(dir network.Direction, p peer.ID, c network.ConnMultiaddrs) bool {
	at, ok := endpoint(c.RemoteMultiaddr())
	if !ok || admit.IsRelayed(c) {
		return true
	}
	if g.port.punched(c) {
		g.reached(p, at)
	} else if dir == network.DirOutbound {
		g.proofs.put(p, nil)
		g.reached(p, at)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	forgetOne(g.seen, p)
	g.seen[p] = sighting{at.Addr(), distance(c)}
	return true
}

// reached is told where a peer that was dialled has proved its key: attempts that led there do
// not count.
func (g *dialGuard) reached(p peer.ID, at netip.AddrPort) {
	operator := g.known(p).Certificate.Operator
	g.mu.Lock()
	defer g.mu.Unlock()
	paid := g.allowed[allowance{p, at}]
	delete(g.allowed, allowance{p, at})
	delete(g.tried, paid.as)
	for _, by := range []ident.PublicKey{operator, paid.by, {}} { // before it was known, too
		delete(g.tried, claimed{by, at})
		delete(g.tried, claimed{by, hostOf(at.Addr())})
	}
	delete(g.tried, p)
}

// distance is how far the other end of a connection is: on this machine, if it comes from
// an address that the machine has, however public that is.
func distance(c network.ConnMultiaddrs) scope {
	here, _ := endpoint(c.LocalMultiaddr())
	there, _ := endpoint(c.RemoteMultiaddr())
	if here.Addr() == there.Addr() {
		return loopback
	}
	return max(scopeOf(there.Addr()), loopback)
}

// admitted notes where a node was seen.
func (g *dialGuard) admitted(p peer.ID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.farthest = max(g.farthest, g.seen[p].far)
}

// claims returns what this host believes and repeats of the addresses that p claims.
func (g *dialGuard) claims(p peer.ID, addrs []ma.Multiaddr) (out []ma.Multiaddr) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, a := range addrs {
		if to, isIP := endpoint(a); !isIP || g.plausible(p, to) {
			out = append(out, a)
		}
	}
	return out
}

// InterceptPeerDial and those below refuse nothing.
func (g *dialGuard) InterceptPeerDial(peer.ID) bool { return true }

// InterceptAccept is of connmgr.ConnectionGater.
func (g *dialGuard) InterceptAccept(network.ConnMultiaddrs) bool { return true }

// InterceptUpgraded is of connmgr.ConnectionGater.
func (g *dialGuard) InterceptUpgraded(network.Conn) (bool, control.DisconnectReason) { return true, 0 }
