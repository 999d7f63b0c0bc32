package p2p

import (
	"cmp"
	"fmt"
	"slices"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// This file holds the one rule by which addresses are chosen for lines, kits, cards and pointers.
//
// SPEC: Proved direct addresses come first, then the other addresses of open nodes, then circuits, and closed
// ports last. Within each rank, operators take turns, and so do IPv4, IPv6 and names.

// Way is an address at which another machine may find a node.
type Way struct {
	Node    ident.PublicKey
	Addr    string // without the node's own /p2p/
	Circuit bool   // kits cannot hold it
	Closed  bool   // the node says that others cannot dial it there
}

// String returns the complete address.
func (w Way) String() string { return JoinAddr(w.Addr, w.Node) }

// wayRank sorts ways, the best first.
type wayRank int

const (
	provedNode wayRank = iota // this host has dialled the node directly
	unprovedNode
	throughRelay
	closedPortRank
)

type rankedWay struct {
	Way
	rank     wayRank
	scope    scope // of the node's best address
	operator ident.PublicKey
	families Families
}

// Ways returns the ways to some nodes and to their relays, the best first. Known may describe the relays.
func Ways(nodes, known []Node) (out []Way) {
	var all []rankedWay
	for _, n := range withRelays(nodes, known) {
		all = append(all, waysTo(n)...)
	}
	slices.SortStableFunc(all, func(a, b rankedWay) int { return cmp.Compare(b.scope, a.scope) })
	for rank := provedNode; rank <= closedPortRank; rank++ {
		some := slices.DeleteFunc(slices.Clone(all), func(w rankedWay) bool { return w.rank != rank })
		some = InTurns(some, func(w rankedWay) string { return string(rune(w.families)) })
		some = InTurns(some, func(w rankedWay) string { return string(w.Node[:]) })
		for _, w := range InTurns(some, func(w rankedWay) string { return string(w.operator[:]) }) {
			out = append(out, w.Way)
		}
	}
	return out
}

// withRelays adds the relays of some nodes. Of one that is not known, only the addresses in the circuits are.
func withRelays(nodes, known []Node) []Node {
	all := slices.Clone(nodes)
	for _, n := range nodes {
		for _, key := range n.Relays() {
			is := func(n Node) bool { return n.Certificate.Node == key }
			if slices.ContainsFunc(all, is) {
				continue
			}
			var relay Node
			if at := slices.IndexFunc(known, is); at >= 0 {
				relay = known[at]
			} else {
				relay.Certificate.Node, relay.Certificate.Operator, relay.Addrs = key, n.Certificate.Operator, hopsAt(key, n.Via)
			}
			all = append(all, relay)
		}
	}
	return all
}

// hopsAt returns the addresses of a relay in some circuit addresses.
func hopsAt(relay ident.PublicKey, via []string) (hops []string) {
	for _, a := range parseAddrs("", via) {
		if p, hop, _ := splitCircuit(a); p.String() == PeerID(relay) {
			hops = append(hops, hop.String())
		}
	}
	return hops
}

// waysTo ranks the addresses of one node. A node with relays is closed, unless it was dialled at a public address.
func waysTo(n Node) (out []rankedWay) {
	proved := parseAddrs("", []string{n.Proved})
	dialled := len(proved) > 0 && (len(n.Via) == 0 || scopeOfAddr(proved[0]) == public)
	claimed := parseAddrs("", n.Addrs)
	own := ma.FilterAddrs(proved, func(a ma.Multiaddr) bool { return ma.Contains(claimed, a) }) // another may be a stranger's that forwards
	direct := bestFirst(slices.Concat(own, claimed, proved))
	add := func(a ma.Multiaddr, rank wayRank) {
		way := Way{n.Certificate.Node, a.String(), rank == throughRelay, rank == closedPortRank}
		best := cmp.Or(scopeOfFirst(direct), public)
		out = append(out, rankedWay{way, rank, best, n.Certificate.Operator, n.families()})
	}
	for _, a := range direct {
		switch {
		case !ma.Contains(proved, a) && familiesAt(a)&^n.Closed == 0, !dialled && len(n.Via) > 0:
			add(a, closedPortRank)
		case dialled:
			add(a, provedNode)
		default:
			add(a, unprovedNode)
		}
	}
	for _, a := range bestFirst(parseAddrs("", n.Via)) {
		add(a, throughRelay)
	}
	return out
}

func scopeOfFirst(addrs []ma.Multiaddr) scope {
	if len(addrs) == 0 {
		return nowhere
	}
	return min(scopeOfAddr(addrs[0]), public)
}

// bestFirst orders the addresses of one node, each once: the widest scope first, with IPv4, IPv6 and names in turn,
// and loopback last. Otherwise their order stays.
func bestFirst(addrs []ma.Multiaddr) []ma.Multiaddr {
	var far, near []ma.Multiaddr
	for i, a := range addrs {
		switch {
		case ma.Contains(addrs[:i], a):
		case scopeOfAddr(a) > linkLocal:
			far = append(far, a)
		default:
			near = append(near, a)
		}
	}
	slices.SortStableFunc(far, func(a, b ma.Multiaddr) int {
		return cmp.Compare(min(scopeOfAddr(b), public), min(scopeOfAddr(a), public))
	})
	return append(InTurns(far, func(a ma.Multiaddr) string { return fmt.Sprint(a[0].Code(), scopeOfAddr(a)) }), near...)
}

// Bounds on the addresses in a node's own line.
const (
	directInLine   = 4
	circuitsInLine = 2
)

// OwnWays returns this node's addresses for a line, without /p2p/. They include that of the default route, for
// a machine behind the same router. Loopback is among them only if there is no other direct one.
func (h *Host) OwnWays() []string {
	listening, _ := h.host.Network().InterfaceListenAddresses() // without them, the announced ones remain
	return h.own.forLine(listening)
}

func (o *ownAddrs) forLine(listening []ma.Multiaddr) []string {
	direct := ma.FilterAddrs(o.forAll(listening), isTCP)
	if !o.announces() {
		direct = o.ranked(slices.Concat(direct, ma.FilterAddrs(listening, isTCP, o.onDefaultRoute)))
	}
	if direct = bestFirst(direct); scopeOfFirst(direct) > linkLocal {
		direct = ma.FilterAddrs(direct, func(a ma.Multiaddr) bool { return scopeOfAddr(a) > linkLocal })
	}
	via := bestFirst(o.circuits())
	return formatAddrs(slices.Concat(direct[:min(len(direct), directInLine)], via[:min(len(via), circuitsInLine)]))
}

// SoleEntrance returns the one open node among some, if the others depend on it and it has no host name. If its
// address changes, they cannot find it, and it cannot dial them.
func SoleEntrance(nodes []Node) (Node, bool) {
	open := slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return len(n.Via) > 0 })
	if len(open) != 1 || len(namesIn(parseAddrs("", open[0].Addrs))) > 0 {
		return Node{}, false
	}
	return open[0], slices.ContainsFunc(nodes, func(n Node) bool { return slices.Contains(n.Relays(), open[0].Certificate.Node) })
}
