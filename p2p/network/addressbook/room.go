package addressbook

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p"
)

// Limits of a book.
const (
	maxNetworks = 32
	maxNodes    = 256 // of one network
	provedOfOne = 4
)

// contents is a book's networks, the one that was used last first.
type contents struct {
	V        int64     `cbor:"v"`
	Networks []network `cbor:"networks,omitempty"`
}

type network struct {
	Name  string        `cbor:"name"`
	Nodes []p2p.Listing `cbor:"nodes,omitempty"`
}

func (n network) is(name string, nodes []ident.PublicKey) bool {
	return (name == "" || name == n.Name) && slices.ContainsFunc(n.Nodes, func(l p2p.Listing) bool { return slices.Contains(nodes, l.Node) })
}

// split returns the listings of the networks that have one of some nodes, and the other networks.
func (c contents) split(name string, nodes []ident.PublicKey) (listed []p2p.Listing, others []network) {
	for _, n := range c.Networks {
		if n.is(name, nodes) {
			listed = combine(listed, n.Nodes, provedOfOne)
		} else {
			others = append(others, n)
		}
	}
	return listed, others
}

// with returns the book after some nodes were met. A network that is in use moves to the front before it would be dropped.
func (c contents) with(name string, nodes []ident.PublicKey, met []p2p.Listing) (_ contents, changed bool) {
	before, others := c.split(name, nodes)
	after := fit(combine(met, before, provedOfOne))
	at := slices.IndexFunc(c.Networks, func(n network) bool { return n.is(name, nodes) })
	changed = at >= maxNetworks/2 || len(others) != len(c.Networks)-1 ||
		slices.ContainsFunc(after, func(l p2p.Listing) bool { return !slices.ContainsFunc(before, l.Equal) })
	return contents{Networks: append([]network{{name, after}}, others[:min(len(others), maxNetworks-1)]...)}, changed
}

// combine returns each node of two lists once. Its newer claims replace the older, and its proved addresses add up.
func combine(newer, older []p2p.Listing, proved int) (all []p2p.Listing) {
	places := map[ident.PublicKey]int{}
	for _, l := range slices.Concat(newer, older) {
		at, ok := places[l.Node]
		if !ok {
			at, places[l.Node] = len(all), len(all)
			all = append(all, p2p.Listing{Node: l.Node, Claimed: l.Claimed, Source: l.Source})
		}
		kept := &all[at]
		kept.Named = kept.Named || l.Named
		if l.SlowUntil > kept.SlowUntil {
			kept.SlowUntil, kept.SlowTrip = l.SlowUntil, l.SlowTrip
		}
		for _, a := range l.Proved {
			if len(kept.Proved) < proved && !slices.Contains(kept.Proved, a) {
				kept.Proved = append(kept.Proved, a)
			}
		}
	}
	return all
}

// fit chooses which nodes keep a place.
//
// SPEC: Nodes that a configuration, profile, kit or line has named stay first. The others share the rest by subnet.
func fit(all []p2p.Listing) []p2p.Listing {
	named := slices.DeleteFunc(slices.Clone(all), func(l p2p.Listing) bool { return !l.Named })
	others := slices.DeleteFunc(all, func(l p2p.Listing) bool { return l.Named })
	source := func(l p2p.Listing) string { return l.Source }
	all = slices.Concat(p2p.InTurns(named, source), p2p.InTurns(others, source))
	return all[:min(len(all), maxNodes)]
}

func keysOf(all []p2p.Listing) (keys []ident.PublicKey) {
	for _, l := range all {
		keys = append(keys, l.Node)
	}
	return keys
}
