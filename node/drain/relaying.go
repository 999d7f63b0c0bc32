package drain

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/placement/relays"
)

// This file holds what it means for stopping and leaving that other nodes are reached through this one.

// Relaying returns the nodes that are reached through this one, and the other nodes that offer to relay.
// Nil stands for a node that does not relay.
type Relaying func(ctx context.Context) (relays.Map, []p2p.Node)

// RelayingOf returns the Relaying of a host.
func RelayingOf(h *p2p.Host) Relaying {
	return func(ctx context.Context) (relays.Map, []p2p.Node) {
		here := h.Relaying()
		if len(here) == 0 {
			return nil, nil
		}
		return relays.Survey(ctx, h, func(n p2p.Node) bool { return slices.Contains(here, n.Certificate.Node) }), relays.Offers(h)
	}
}

// cutOff returns the nodes that are out of reach without this one and without relays that have announced an absence.
func (s *StopChecker) cutOff(ctx context.Context) (cut relays.Map, spare []p2p.Node) {
	if s.Relaying == nil {
		return nil, nil
	}
	m, offers := s.Relaying(ctx)
	gone := func(n p2p.Node) bool { return n.Certificate.Node == s.Node || n.StateAt(s.Now()) == p2p.Away }
	return m.Without(gone).CutOff(), slices.DeleteFunc(offers, gone)
}

// addRelaying names the nodes that stopping would cut off. One that belongs to no vault that was judged
// may be needed by vaults that this node does not know.
func (r *StopReport) addRelaying(cut relays.Map, spare []p2p.Node, judged map[ident.PublicKey]bool) {
	if len(cut) == 0 {
		return
	}
	r.CutsOff = dependentNames(cut)
	for _, n := range spare {
		r.SpareRelays = append(r.SpareRelays, n.Certificate.Name)
	}
	unjudged := slices.DeleteFunc(slices.Clone(cut), func(d relays.Dependent) bool { return judged[d.Certificate.Operator] })
	if names := dependentNames(unjudged); len(names) > 0 {
		r.Can = false
		r.Why = "this node is the only relay of " + strings.Join(names[:min(len(names), mostNamed)], ", ") +
			", and cannot tell which vaults need them; ask another operator with an open port to set `relay = true`"
	}
}

// strandedBy returns the nodes that the departure of a relay would leave out of reach. A node holds on to
// relays that leave too, and looks for another only when they are gone, so an offer is enough for it.
func strandedBy(me ident.PublicKey, m relays.Map, offers []p2p.Node) []string {
	return dependentNames(m.Without(func(n p2p.Node) bool {
		return n.Certificate.Node == me || len(offers) == 0 && n.State == p2p.Draining && n.Relay
	}).CutOff())
}

// stranded is strandedBy for a drain that is done; before that the node runs anyway.
func (d *Drainer) stranded(ctx context.Context, s *Status) []string {
	if d.Relaying == nil || !s.Done {
		return nil
	}
	m, offers := d.Relaying(ctx)
	return strandedBy(d.Keys.Cert.Node, m, offers)
}

func dependentNames(m relays.Map) (names []string) {
	for _, d := range m {
		names = append(names, d.Certificate.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
