package drain

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/placement/margin"
)

// judgeTakers notes whether a vault's backups need this node to take shards. A node that drains or pauses takes none,
// although it runs and votes. Nodes are those that have answered.
//
// SPEC: `node leave`, `node pause` and `node drain` refuse with 7 if too few other operators would take a vault's new shards.
func (s *StopChecker) judgeTakers(out *StopVault, ch ledger.Charter, nodes []p2p.Node) {
	if !ch.Roster.IsZero() || !ch.Admits(s.Operator) { // a roster admits operators that the charter does not name
		return
	}
	takers := map[ident.PublicKey]bool{}
	var leaving []string
	for _, n := range nodes {
		c := n.Certificate
		switch {
		case c.Node == s.Node || !ch.Admits(c.Operator):
		case n.StateAt(s.Now()) != p2p.Serving:
			leaving = append(leaving, c.Name)
		default:
			takers[c.Operator] = true
		}
	}
	// Another node of this operator would go on in its place.
	out.LastTaker = !takers[s.Operator] && len(takers)+1 == margin.Vault{Charter: ch}.OperatorsForCommit()
	if out.LastTaker {
		out.Leaving = slices.Compact(slices.Sorted(slices.Values(leaving)))
	}
}
