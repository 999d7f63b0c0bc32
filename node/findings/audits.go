package findings

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/node/audit"
	"holdfast/node/repair"
	"holdfast/p2p/shardrpc"
)

// Audits is what this node's audits say of the holders of one vault, as repair needs it.
type Audits struct {
	Holders    map[ident.PublicKey]audit.Holder // by node; one that is not there is not known
	missing    missingShards
	Unanswered []ShardAt // that their holders do not answer for, and for others they do

	// Failed are holders that have failed as a whole, with what each has proved since.
	Failed map[ident.PublicKey]map[custody.Shard]bool
}

// ReadAudits reads the board of a vault.
func ReadAudits(b *audit.Board, vault ident.CID) Audits {
	a := Audits{Holders: foundOf(b, vault), Failed: b.Failed(vault)}
	for s := range b.Missing(vault) {
		if s.Mute {
			a.Unanswered = append(a.Unanswered, ShardAt{vault, s.Node, shardrpc.Ref(s.Shard)})
			continue
		}
		a.missing.add(s.Shard, s.Node)
	}
	a.missing.sort()
	return a
}

// foundOf is what the board of a vault says of its holders, without their shards.
func foundOf(b *audit.Board, vault ident.CID) map[ident.PublicKey]audit.Holder {
	all := map[ident.PublicKey]audit.Holder{}
	for _, h := range b.Holders(vault) {
		all[h.Node] = h
	}
	return all
}

// Condition is how a holder is, for a planner that waits for a grace.
func (a Audits) Condition(node ident.PublicKey, grace time.Duration) repair.Condition {
	h, known := a.Holders[node]
	if !known {
		return repair.Condition{}
	}
	down := max(h.Down, 1) // one that has not served for no time yet is waited for too
	switch h.State {
	case ledger.HolderOK, ledger.HolderFailed: // what such a one has not proved is lost, whatever its condition
		return repair.Condition{}
	case ledger.HolderDraining:
		return repair.Condition{Leaving: true}
	case ledger.HolderGone:
		down = max(down, grace)
	default:
		down = min(down, grace-1)
	}
	return repair.Condition{Silent: down + h.Excused, Excused: h.Excused}
}

// Removed is Condition for a holder that the charter no longer admits. While it answers audits its
// shards can be copied, whatever it announces.
func (a Audits) Removed(node ident.PublicKey, grace time.Duration) repair.Condition {
	c := a.Condition(node, grace)
	if h := a.Holders[node]; h.State == ledger.HolderAway && h.Down+h.Excused == 0 {
		c = repair.Condition{}
	}
	c.Leaving, c.Removed = true, true
	return c
}

// NewcomerWeight is the weight of a node of which nothing is known: that of one that is being
// vetted.
const NewcomerWeight = 50

// Weight is that of a node that may be given shards. One that has failed as a whole gets
// none until it has proved what it holds.
func (a Audits) Weight(node ident.PublicKey) int {
	h, known := a.Holders[node]
	switch {
	case known && !h.FailedSince.IsZero():
		return 0
	case known:
		return h.Weight
	}
	return NewcomerWeight
}

// Lost lists the rows of a segment that those who hold them now have lost.
func (a Audits) Lost(m *custody.Map, segment ident.CID) (rows []int) {
	for _, l := range a.missing.of(segment) {
		if audit.Holds(m, a.missing.nodes[l.node], custody.Shard{Segment: segment, Index: int(l.index)}) {
			rows = append(rows, int(l.index))
		}
	}
	return rows
}

// Unproved lists the rows of a segment that are with holders of which all is lost that they
// have not proved since they failed.
func (a Audits) Unproved(m *custody.Map, segment ident.CID, lost map[ident.PublicKey]bool) (rows []int) {
	if len(lost) == 0 {
		return nil
	}
	found, _ := m.Find(segment)
	for row, h := range found.Held {
		if h == custody.Nowhere {
			continue
		}
		if node := m.Holders()[h].Node; lost[node] && !a.Failed[node][custody.Shard{Segment: segment, Index: row}] {
			rows = append(rows, row)
		}
	}
	return rows
}

// ShardAt is a shard with one holder.
type ShardAt struct {
	Vault ident.CID
	Node  ident.PublicKey
	Ref   shardrpc.Ref
}
