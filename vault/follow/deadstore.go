package follow

import (
	"slices"

	"holdfast/ledger"
	"holdfast/p2p/network"
)

// This file holds the rule of when a seat of a store counts as gone before the audits say so. The seats of a dead store
// still count as voters, so the network may never be able to remove it. Silence alone is not enough: the store may
// only be switched off, and a vault has few replacements.
//
// SPEC: A seat of a store counts as gone if it does not answer, and this machine's operator, or more than half of the
// operators outside the store, vote for its removal.

func (f Facts) isDeadSeat(p network.Participant, m ledger.Member) bool {
	if !f.isStoreSeat(p.Name) || !slices.Contains(f.Silent, m.Node) {
		return false
	}
	others, votes := 0, 0
	for _, o := range f.Participants {
		if !o.Votes() || f.isStoreSeat(o.Name) {
			continue
		}
		if others++; slices.Contains(p.Against, o.Key) {
			votes++
		}
	}
	return slices.Contains(p.Against, f.Self) || 2*votes > others
}

// successorsOf returns the operators that can take a place. The owner's own node comes first for a seat of his store.
func (p *planner) successorsOf(item Item) []Item {
	own := slices.IndexFunc(p.free, func(i Item) bool { return i.Key == p.Self })
	if own < 0 || !p.isStoreSeat(item.Name) {
		return p.free
	}
	return slices.Concat(p.free[own:own+1], p.free[:own], p.free[own+1:])
}

// SilentSeat returns a seat of a store that does not answer, and for which a plan has no step.
func (f Facts) SilentSeat(plan Plan) (_ Operator, found bool) {
	for _, m := range f.Chain.Current().Members {
		hasStep := slices.ContainsFunc(plan.Steps, func(s Step) bool { return s.Key == m.Operator })
		if f.isStoreSeat(m.Name) && slices.Contains(f.Silent, m.Node) && !hasStep {
			return Operator{m.Operator, m.Name}, true
		}
	}
	return Operator{}, false
}
