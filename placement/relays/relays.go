package relays

import (
	"context"
	"slices"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p"
)

// Dependent is a node that others reach only through relays.
type Dependent struct {
	p2p.Node
	Through []p2p.Node // the relays that were proved; without any, nothing may rest on the node
}

// Map has the dependent nodes among some nodes.
type Map []Dependent

// atOnce is how many nodes are checked at the same time. A relay serves 48 circuits of one subnet.
const atOnce = 16

// Survey finds out which of the chosen nodes depend on relays. It looks only at nodes that have answered the
// host. A node's word alone never adds a relay: see p2p.Host.ProveRelays.
func Survey(ctx context.Context, h *p2p.Host, chosen func(p2p.Node) bool) (m Map) {
	type proof struct {
		relays  []ident.PublicKey
		relayed bool
	}
	nodes := slices.DeleteFunc(h.Known(), func(n p2p.Node) bool { return n.Seen.IsZero() || !chosen(n) })
	proofs := fan.Map(nodes, atOnce, func(n p2p.Node) (p proof) {
		p.relays, p.relayed = h.ProveRelays(ctx, n.Certificate.Node)
		return p
	})
	known := h.Known() // now with the relays
	for i, p := range proofs {
		if !p.relayed {
			continue
		}
		d := Dependent{Node: nodes[i]}
		for _, key := range p.relays {
			d.Through = append(d.Through, find(known, key))
		}
		m = append(m, d)
	}
	return m
}

// find returns a node with a key. A host does not list itself, so only the key may be known.
func find(nodes []p2p.Node, key ident.PublicKey) (n p2p.Node) {
	if i := slices.IndexFunc(nodes, func(n p2p.Node) bool { return n.Certificate.Node == key }); i >= 0 {
		return nodes[i]
	}
	n.Certificate.Node = key
	return n
}

// Without returns the map after some nodes are gone, as dependents and as relays.
func (m Map) Without(gone func(p2p.Node) bool) (left Map) {
	for _, d := range m {
		if !gone(d.Node) {
			left = append(left, Dependent{d.Node, slices.DeleteFunc(slices.Clone(d.Through), gone)})
		}
	}
	return left
}

// CutOff returns the nodes that are out of reach.
//
// SPEC: A relayed node is out of reach when all of its relays are.
func (m Map) CutOff() Map {
	return slices.DeleteFunc(slices.Clone(m), func(d Dependent) bool { return len(d.Through) > 0 })
}

// Has reports whether a node is among the dependents.
func (m Map) Has(node ident.PublicKey) bool {
	return slices.ContainsFunc(m, func(d Dependent) bool { return d.Certificate.Node == node })
}

// Offers returns the nodes that are connected to a host and offer to relay. That is their own word, so
// it is for advice only.
func Offers(h *p2p.Host) []p2p.Node {
	return slices.DeleteFunc(h.Known(), func(n p2p.Node) bool {
		return !n.Relay || n.State == p2p.Draining || h.PathTo(n.Certificate.Node) != p2p.PathDirect
	})
}
