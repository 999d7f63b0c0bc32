package drain

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/clock"
	"holdfast/node/repair"
	"holdfast/p2p"
	"holdfast/p2p/notice/partial"
	"holdfast/placement"
)

// This file holds how a Giver foresees what the stewards will move. It plays their rule.

// movePlan is the moves that are foreseen so far.
type movePlan struct {
	self   p2p.Node
	vaults map[ident.CID]*vaultPlan
	taken  map[ident.PublicKey]int64 // bytes, by node
	takers []string                  // the names of their operators
}

// vaultPlan is one vault's part of a movePlan.
type vaultPlan struct {
	chain ledger.Chain
	rows  map[ident.CID][]ident.PublicKey // the holders, by segment

	up       []p2p.Node            // that serve and are admitted
	room     []int64               // bytes that each of these still takes of this vault
	nodes    []placement.Candidate // for up, and then for the other operators
	index    map[ident.PublicKey]int
	drains   partial.Drains
	stewards []repair.Steward
	outdated []string // members whose programs ignore partial drains
	obstacle ObstacleKind
}

// seat takes in which nodes are up.
func (v *vaultPlan) seat(up []p2p.Node, drains partial.Drains, now time.Time) {
	charter := v.chain.Current()
	v.index, v.drains = map[ident.PublicKey]int{}, drains
	for _, n := range up {
		c := n.Certificate
		if !charter.Admits(c.Operator) || n.StateAt(now) != p2p.Serving {
			continue
		}
		if c.ValidAt(now) != nil || clock.Unusable(n.Skew) || n.TooOldFor(charter.V) {
			n.Space = 0
		}
		v.index[c.Node], v.up = len(v.up), append(v.up, n)
		v.nodes = append(v.nodes, placement.Candidate{Node: c.Node, Operator: c.Operator, Zone: ledger.ZoneOf(c.Operator, c.Zone), Weight: placement.Full})
	}
	operators, able := slices.Clone(charter.Admitted), 0
	for _, m := range charter.Members {
		i := slices.IndexFunc(up, func(n p2p.Node) bool { return n.Certificate.Node == m.Node })
		one := repair.Steward{Operator: m.Operator, Alive: i >= 0, IgnoresPartial: i >= 0 && !up[i].KnowsPartial}
		if one.IgnoresPartial {
			v.outdated = append(v.outdated, m.Name)
		} else if one.Alive {
			able++
		}
		v.stewards, operators = append(v.stewards, one), append(operators, m.Operator)
	}
	for _, o := range operators {
		if !slices.ContainsFunc(v.nodes, func(c placement.Candidate) bool { return c.Operator == o }) {
			v.nodes = append(v.nodes, placement.Candidate{Operator: o})
		}
	}
	switch {
	case v.chain.SeatedStrangers():
		v.obstacle = UnapprovedMember
	case able < charter.Quorum() && len(v.outdated) > 0:
		v.obstacle = OutdatedMembers
	case able < charter.Quorum():
		v.obstacle = Unanswered
	}
}

// judge adds what stands in the way in the whole vault. A shard that has moved needs no more stewards.
func (v *vaultPlan) judge(s *shard) {
	if s.state != elsewhere || v.obstacle == UnapprovedMember {
		s.obstacle = cmp.Or(v.obstacle, s.obstacle)
	}
}

// move reports whether the stewards would move a shard, after those for which it was called before.
func (p *movePlan) move(s *shard) bool {
	v, self := p.vaults[s.key.Vault], p.self.Certificate.Node
	if s.state != heldHere || v.obstacle != "" || !repair.Mover(s.key.Segment, v.stewards).Alive {
		return false
	}
	for i, n := range v.up {
		v.nodes[i].Space = min(n.Space-p.taken[n.Certificate.Node], v.room[i])
	}
	drains := partial.Drains{self: partial.Whole()}
	for node := range v.drains {
		if node != self {
			drains[node] = partial.Drain{Active: true}
		}
	}
	holders := v.rows[s.key.Segment]
	for holders[s.key.Index] == self { // this node's earlier rows go first
		m, ok := placement.NextHandover(custody.Segment{CID: s.key.Segment, Code: s.code, RowSize: s.size}, v.nodes, v.placed(holders), drains)
		if !ok {
			return false
		}
		taker := v.up[m.To].Certificate
		holders[m.Row] = taker.Node
		if m.Row == s.key.Index {
			p.taken[taker.Node] += s.size
			v.room[m.To] -= s.size
		}
		if !slices.Contains(p.takers, taker.Name) {
			p.takers = append(p.takers, taker.Name)
		}
	}
	return true
}

func (v *vaultPlan) placed(holders []ident.PublicKey) []int {
	placed := make([]int, len(holders))
	for row, node := range holders {
		i, serves := v.index[node]
		placed[row] = i
		if !serves {
			placed[row] = placement.None
		}
	}
	return placed
}
