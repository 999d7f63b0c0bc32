package placement

import "holdfast/internal/ident"

// zoning takes turns so that no zone gets too many. The draw picks an operator's node without
// regard to zones, so a turn passes to another of its nodes where that makes room.
type zoning struct {
	nodes []Candidate
	own   map[ident.PublicKey][]lot // each operator's nodes that take shards
	most  int
	taken []turn
	used  map[string]int // by zone
}

// withinLaw takes as many turns as it can, n at most, in their order, with at most so many in a zone.
func withinLaw(all []turn, ranked []operator, nodes []Candidate, n, most int) []turn {
	z := zoning{nodes: nodes, own: map[ident.PublicKey][]lot{}, most: most, used: map[string]int{}}
	for _, o := range ranked {
		z.own[o.key] = o.nodes
	}
	for _, t := range all {
		if len(z.taken) < n && z.seat(&t, map[string]bool{}) {
			z.taken = append(z.taken, t)
		}
	}
	return z.taken
}

// seat gives a turn a node outside the zones that were tried, its own if possible.
func (z *zoning) seat(t *turn, tried map[string]bool) bool {
	for _, l := range append([]lot{{node: t.node}}, z.own[z.nodes[t.node].Operator]...) {
		zone := z.nodes[l.node].Zone
		if tried[zone] {
			continue
		}
		tried[zone] = true
		if z.used[zone] < z.most || z.vacate(zone, tried) {
			z.used[zone]++
			t.node = l.node
			return true
		}
	}
	return false
}

// vacate moves one turn out of a zone.
func (z *zoning) vacate(zone string, tried map[string]bool) bool {
	for i := range z.taken {
		if t := &z.taken[i]; z.nodes[t.node].Zone == zone && z.seat(t, tried) {
			z.used[zone]--
			return true
		}
	}
	return false
}
