package p2p

import (
	"net/netip"
	"slices"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/ident"
)

// AllHere reports whether some nodes run on this host's machine, as far as their addresses tell. It dials nothing,
// and passes over the nodes that it has not met. It is false if it has met none.
func (h *Host) AllHere(keys []ident.PublicKey) bool {
	own, _ := h.machine.Addrs() // without them, loopback addresses still count
	met := slices.DeleteFunc(h.Known(), func(n Node) bool { return !slices.Contains(keys, n.Certificate.Node) })
	return allAt(own, met)
}

// SPEC: Nodes run on this machine if each is reached at one of its addresses, unless they tell of different other machines.
func allAt(own []netip.Addr, nodes []Node) bool {
	isOwn := func(a ma.Multiaddr) bool {
		at, isIP := endpoint(a)
		if !isIP {
			return false
		}
		return at.Addr().IsLoopback() || slices.Contains(own, at.Addr())
	}
	machines := map[string]bool{} // by the first address; "" for this one
	for _, n := range nodes {
		told := parseAddrs("", n.Addrs)
		reached := parseAddrs("", []string{n.Proved})
		if len(reached) == 0 { // it has dialled this host, or is away
			reached = told
		}
		if !slices.ContainsFunc(reached, isOwn) {
			return false
		}
		// A tunnel has a local address too, but the node behind it tells the addresses of its own machine.
		outer := ma.FilterAddrs(told, func(a ma.Multiaddr) bool { return scopeOfAddr(a) > loopback })
		machine := ""
		if len(outer) > 0 && !slices.ContainsFunc(outer, isOwn) {
			machine = outer[0][0].Value()
		}
		machines[machine] = true
	}
	return len(machines) == 1
}
