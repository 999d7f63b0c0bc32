package placement

import (
	"slices"

	"holdfast/ledger/custody"
	"holdfast/p2p/notice/partial"
)

// Handover is a row, and the index of the node that is to take it.
type Handover struct{ Row, To int }

// NextHandover returns the one move that a segment may make now. Placed is the index in nodes of each row's holder, or
// None for a row that is not safely there. Nodes are as for Replace.
//
// SPEC: Only a whole segment gives up an offered shard, and only one at a time: the first that has a taker.
func NextHandover(s custody.Segment, nodes []Candidate, placed []int, drains partial.Drains) (Handover, bool) {
	if slices.Contains(placed, None) {
		return Handover{}, false
	}
	for row, from := range placed {
		if !drains.Offers(nodes[from].Node, s.CID) {
			continue
		}
		takers, found := slices.Clone(nodes), false
		for i, to := range nodes {
			hasRoom := to.Takes() && to.Space >= s.RowSize && !drains[to.Node].Active
			if hasRoom && spreads(nodes, placed, nodes[from], to) {
				found = true
			} else {
				takers[i].Space = 0
			}
		}
		if !found {
			continue
		}
		if to := Replace(s.CID.Hash(), s.Code, takers, placed, []int{row})[0]; to != None {
			return Handover{row, to}, true
		}
	}
	return Handover{}, false
}

// spreads reports whether a move leaves a segment at least as evenly spread as before. The fullest parties
// then hold no more than they did, however many of them are counted, so no margin falls.
//
// SPEC: The taker's node, operator and zone each hold fewer shards of the segment than the giver's, or are the giver's own.
func spreads(nodes []Candidate, placed []int, from, to Candidate) bool {
	var byNode, byOperator, byZone lead
	for _, i := range placed {
		at := nodes[i]
		byNode.count(at.Node == from.Node, at.Node == to.Node)
		byOperator.count(at.Operator == from.Operator, at.Operator == to.Operator)
		byZone.count(at.Zone == from.Zone, at.Zone == to.Zone)
	}
	operatorFits := byOperator > 0 || from.Operator == to.Operator
	zoneFits := byZone > 0 || from.Zone == to.Zone
	return byNode > 0 && operatorFits && zoneFits
}

// lead is how many more shards the giver's side holds than the taker's.
type lead int

func (l *lead) count(withGiver, withTaker bool) {
	if withGiver {
		*l++
	}
	if withTaker {
		*l--
	}
}
