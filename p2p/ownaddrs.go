package p2p

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/peerstore"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"

	"holdfast/internal/ident"
	"holdfast/internal/system/sockets"
)

// This file holds the rule of which addresses a host tells whom.
//
// SPEC: A node with announce advertises only those addresses. Otherwise it tells a peer no
// address narrower than that peer's own, except in inside, and publishes none narrower than
// the widest at which it has seen a node. ... Names and public addresses come first.

// ownAddrs are the addresses at which this host can be found.
type ownAddrs struct {
	dials      *dialGuard // knows how far away other nodes are
	interfaces func() []netip.Addr
	now        func() time.Time

	mu       sync.Mutex
	announce []ma.Multiaddr                           // as configured
	name     string                                   // as configured; may be empty
	routes   []netip.Addr                             // see defaultRoutes
	closed   Families                                 // see SetClosed
	observed map[ident.PublicKey]map[bool]observation // by operator, and whether it is of IPv4
	mapped   []ma.Multiaddr                           // that a router passes on
	via      []ma.Multiaddr                           // through this node's relays
}

// observation is the address at which another node sees this host.
type observation struct {
	ip     netip.Addr
	at     time.Time
	source string // the subnet of that node
	ended  bool   // its connection has, as all do when the address changes
}

// observedFor is how long what one operator has seen counts beside what others see later.
const observedFor = 15 * time.Minute

// maxTied bounds the observed addresses of one family that are told.
const maxTied = 3

func newOwnAddrs(m sockets.Machine, announce []ma.Multiaddr, dials *dialGuard) *ownAddrs {
	return &ownAddrs{
		announce: announce, dials: dials, interfaces: addrsOf(m), now: time.Now,
		observed: make(map[ident.PublicKey]map[bool]observation),
	}
}

// forAll chooses what everybody is told, of the addresses of this machine at which the host
// listens.
func (o *ownAddrs) forAll(listening []ma.Multiaddr) []ma.Multiaddr {
	return o.tell(listening, o.dials.farthestNode())
}

// forPeer chooses what a peer is told.
func (o *ownAddrs) forPeer(p peer.ID, listening []ma.Multiaddr) []ma.Multiaddr {
	return o.tell(listening, o.dials.distanceOf(p))
}

func (o *ownAddrs) tell(listening []ma.Multiaddr, far scope) []ma.Multiaddr {
	o.mu.Lock()
	via, direct, name := o.via, o.announce, o.name
	o.mu.Unlock()
	if len(direct) == 0 {
		listening = ma.FilterAddrs(listening, isTCP)
		all := o.ranked(ma.Unique(slices.Concat(o.outside(listening), listening)))
		direct = ma.FilterAddrs(all, func(a ma.Multiaddr) bool { return scopeOfAddr(a) >= far && !manet.IsIP6LinkLocal(a) })
	}
	if ports := slices.Concat(farthestFirst(direct), listening); name != "" && len(ports) > 0 {
		if a, err := ma.NewMultiaddr(fmt.Sprintf("/dns/%s/tcp/%d", name, tcpPort(ports[0]))); err == nil && !ma.Contains(direct, a) {
			direct = append([]ma.Multiaddr{a}, direct...)
		}
	}
	if len(via) > 0 {
		direct = farthest(direct, maxAddrs-len(via))
	}
	return append(farthestFirst(direct), via...)
}

// ranked orders this host's addresses: those at which others see it, then those of the default routes, then the rest.
//
// SPEC: Within a scope, addresses that others have observed come first, then that of the default route.
func (o *ownAddrs) ranked(addrs []ma.Multiaddr) []ma.Multiaddr {
	o.mu.Lock()
	seen, mapped, closed := slices.Concat(o.agreed(true), o.agreed(false)), o.mapped, o.closed
	o.mu.Unlock()
	rank := func(a ma.Multiaddr) int {
		at, isIP := endpoint(a)
		switch {
		case familiesAt(a)&^closed != 0 && (!isIP || ma.Contains(mapped, a) || slices.Contains(seen, at.Addr())):
			return 0
		case o.onDefaultRoute(a):
			return 1
		}
		return 2
	}
	out := slices.Clone(addrs)
	slices.SortStableFunc(out, func(a, b ma.Multiaddr) int { return rank(a) - rank(b) })
	return out
}

func (o *ownAddrs) onDefaultRoute(a ma.Multiaddr) bool {
	at, _ := endpoint(a)
	return slices.Contains(o.routed(), at.Addr())
}

func (o *ownAddrs) routed() []netip.Addr {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.routes
}

func (o *ownAddrs) route(routes []netip.Addr) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.routes = routes
}

func (o *ownAddrs) closedIn() Families {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.closed
}

func (o *ownAddrs) announces() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.announce) > 0
}

// Advertise replaces Config.Announce and Config.HostName of a node that runs.
func (h *Host) Advertise(announce []string, hostName string) error {
	addrs, err := parseListen(announce)
	if err = cmp.Or(err, CheckHostName(hostName)); err != nil {
		return err
	}
	h.dials.expect(addrs)
	h.own.mu.Lock()
	defer h.own.mu.Unlock()
	h.own.announce, h.own.name = addrs, hostName
	return nil
}

// reserve notes this node's circuit addresses, and reports whether they have changed.
func (o *ownAddrs) reserve(via []ma.Multiaddr) (changed bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	changed, o.via = !slices.EqualFunc(o.via, via, ma.Multiaddr.Equal), via
	return changed
}

func (o *ownAddrs) circuits() []ma.Multiaddr {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.via
}

// outside returns the addresses by which a router or a translator leads here: those that it
// has said itself, and else the port that the host listens at, where several operators see it.
func (o *ownAddrs) outside(listening []ma.Multiaddr) (out []ma.Multiaddr) {
	o.mu.Lock()
	defer o.mu.Unlock()
	out = slices.Clone(o.mapped)
	for _, ip := range slices.Concat(o.agreed(true), o.agreed(false)) {
		if slices.Contains(o.interfaces(), ip) || slices.ContainsFunc(out, func(a ma.Multiaddr) bool { return isAt(a, ip) }) {
			continue
		}
		for _, l := range listening {
			if at, isIP := endpoint(l); isIP && at.Addr().Is4() == ip.Is4() {
				if a, err := multiaddrOf(netip.AddrPortFrom(ip, at.Port())); err == nil && !ma.Contains(out, a) {
					out = append(out, a)
				}
			}
		}
	}
	return out
}

// agreed returns the addresses at which most subnets see this host; none that only one of several
// operators names. A subnet says what most of its operators say, since these can be invented. In a tie
// all are told, so that the true one is among them. The lock is held.
func (o *ownAddrs) agreed(ipv4 bool) (best []netip.Addr) {
	var newest time.Time
	lasting := false // what is seen over open connections outvotes all that was seen over others
	for _, seen := range o.observed {
		lasting = lasting || seen[ipv4].ip.IsValid() && !seen[ipv4].ended
		if at := seen[ipv4].at; at.After(newest) {
			newest = at
		}
	}
	within, operators, all := map[string]map[netip.Addr]int{}, map[netip.Addr]int{}, 0
	for _, seen := range o.observed {
		if s := seen[ipv4]; s.ip.IsValid() && newest.Sub(s.at) < observedFor && !(s.ended && lasting) {
			if within[s.source] == nil {
				within[s.source] = map[netip.Addr]int{}
			}
			within[s.source][s.ip]++
			operators[s.ip]++
			all++
		}
	}
	subnets := map[netip.Addr]int{}
	for _, votes := range within {
		if ip := leading(votes)[0]; operators[ip] >= min(all, 2) {
			subnets[ip]++
		}
	}
	best = leading(subnets)
	return best[:min(len(best), maxTied)]
}

// leading returns the addresses with the most votes, sorted.
func leading(votes map[netip.Addr]int) (out []netip.Addr) {
	most := 0
	for ip, n := range votes {
		if n > most {
			most, out = n, nil
		}
		if n == most {
			out = append(out, ip)
		}
	}
	slices.SortFunc(out, netip.Addr.Compare)
	return out
}

// see notes where a node of an operator in a subnet sees this host, and reports whether that operator
// said something else before.
func (o *ownAddrs) see(operator ident.PublicKey, source, observed string) (isNew bool) {
	a, err := ma.NewMultiaddr(observed)
	if err != nil {
		return false
	}
	at, isIP := endpoint(a)
	if !isIP || scopeOf(at.Addr()) < private {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.observed[operator] == nil {
		forgetOne(o.observed, operator)
		o.observed[operator] = make(map[bool]observation)
	}
	ip := at.Addr().WithZone("")
	isNew = o.observed[operator][ip.Is4()].ip != ip
	o.observed[operator][ip.Is4()] = observation{ip: ip, at: o.now(), source: source}
	return isNew
}

// part notes that the connection to a node of an operator has ended.
func (o *ownAddrs) part(operator ident.PublicKey) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for ipv4, seen := range o.observed[operator] {
		seen.ended = true
		o.observed[operator][ipv4] = seen
	}
}

// lead notes the addresses that a router passes on to this host.
func (o *ownAddrs) lead(mapped []ma.Multiaddr) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.mapped = mapped
}

// Told leaves of another node's addresses those that everybody may be told: what that node has
// said to this one may mean something in their common network alone.
func (h *Host) Told(addrs []string) []string {
	return formatAddrs(h.dials.forAll(ma.FilterAddrs(parseAddrs("", addrs), isTCP)))
}

// toldPeers is what the DHT knows of peers, and tells everybody who asks.
type toldPeers struct {
	peerstore.Peerstore
	dials *dialGuard
}

// PeerInfo implements peerstore.Peerstore.
func (t toldPeers) PeerInfo(p peer.ID) peer.AddrInfo {
	known := t.Peerstore.PeerInfo(p)
	known.Addrs = t.dials.forAll(known.Addrs)
	return known
}

// farthest leaves at most so many addresses. What it cuts off are the nearest, which the fewest
// can use.
func farthest(addrs []ma.Multiaddr, most int) []ma.Multiaddr {
	if len(addrs) <= most {
		return addrs
	}
	return farthestFirst(addrs)[:most]
}

// farthestFirst orders addresses, names first.
func farthestFirst(addrs []ma.Multiaddr) []ma.Multiaddr {
	out := slices.Clone(addrs)
	slices.SortStableFunc(out, func(a, b ma.Multiaddr) int { return cmp.Compare(scopeOfAddr(b), scopeOfAddr(a)) })
	return out
}

// scopeOfAddr is that of an address; a name, which can lead anywhere, is beyond all.
func scopeOfAddr(a ma.Multiaddr) scope {
	at, isIP := endpoint(a)
	if !isIP {
		return public + 1
	}
	return scopeOf(at.Addr())
}

func isAt(a ma.Multiaddr, ip netip.Addr) bool {
	at, isIP := endpoint(a)
	return isIP && at.Addr() == ip
}

func multiaddrOf(at netip.AddrPort) (ma.Multiaddr, error) {
	family := "ip4"
	if at.Addr().Is6() {
		family = "ip6"
	}
	return ma.NewMultiaddr(fmt.Sprintf("/%s/%s/tcp/%d", family, at.Addr(), at.Port()))
}
