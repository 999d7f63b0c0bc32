package repair

import (
	"slices"

	"holdfast/erasure"
	"holdfast/ledger/custody"
	"holdfast/placement"
)

// This file holds the rule of when a segment is completed: it lacks only rows that have never had a holder.

// onlyUnplaced reports whether none of some rows has ever had a holder.
func onlyUnplaced(s custody.Segment, rows []int) bool {
	return !slices.ContainsFunc(rows, func(row int) bool { return s.Held[row] != custody.Nowhere })
}

// ripe reports whether lost rows are to be rebuilt now. It uses the counts that room has just made.
//
// SPEC: An unplaced shard is completed as soon as a node can take it within the zone limit.
// The steward acts at its second look, so that the other members have seen who can take it. Nothing moves a shard
// back from a zone that has too many, so a reboot must not send it there.
func (p *planner) ripe(s custody.Segment, f finding) bool {
	if p.Prompt || !onlyUnplaced(s, f.lost) {
		return true
	}
	waited := p.waited(s.CID, f.there())
	if waited >= p.Grace/hurry {
		return true
	}
	return waited > 0 && p.roomWithin(placement.Share(s.Code, len(p.takes)), p.mostOnceAllAreBack(s.Code))
}

// mostOnceAllAreBack is mostInZone with the zones of the members that are away. One that holds nothing yet is
// in no zone among the planner's nodes.
func (p *planner) mostOnceAllAreBack(code erasure.Code) int {
	most, known := p.mostWithAll[code]
	if known {
		return most
	}
	nodes := slices.Clone(p.nodes)
	for _, s := range p.Stewards {
		if !s.Alive && s.Zone != "" {
			nodes = append(nodes, placement.Candidate{Node: s.Operator, Operator: s.Operator, Zone: s.Zone}) // any key stands for its node
		}
	}
	most = placement.LawOf(code, nodes).InZone(code.N)
	p.mostWithAll[code] = most
	return most
}
