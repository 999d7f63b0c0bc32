package holders

import (
	"slices"

	"holdfast/p2p"
	"holdfast/placement"
)

// Fill returns how many bytes of data, before redundancy, the nodes that are up can take before a full node costs
// new segments a shard. Limits are the nodes at which more space would help. See placement.Fill for reserve.
// The result is not known if a commit lacks nodes whatever space they have.
func (s *Selector) Fill(up []p2p.Node, reserve func(added int64) int64) (bytes int64, limits []p2p.Node, known bool) {
	up = s.admitted(up)
	roomy := slices.Clone(up)
	for i := range roomy {
		roomy[i].Space = 1
	}
	p := s.NewPlacer([16]byte{}, roomy)
	shards := placement.Placeable(p.code, p.Candidates)
	if shards < p.least {
		return 0, nil, false
	}
	for i, c := range p.Candidates {
		if c.Takes() {
			p.Candidates[i].Space = up[i].Space
		} else { // more space would not help it
			p.Candidates[i].Weight = 0
		}
	}
	filled := placement.Fill(p.code, p.Candidates, shards, reserve)
	for _, i := range filled.Limits {
		limits = append(limits, up[i])
	}
	return filled.Bytes, limits, true
}

// admitted returns the nodes that the charter admits. A placer's candidates begin with these, in the same order.
func (s *Selector) admitted(nodes []p2p.Node) []p2p.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool { return !s.Charter().Admits(n.Certificate.Operator) })
}
