package findings

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/member"
	"holdfast/node/repair"
	"holdfast/node/volume"
	"holdfast/p2p/shardrpc"
	"holdfast/placement"
)

// Members audit in rounds of their own, so that one finds a holder gone hours after another.
// A member that is asked to count a new holder goes by so much of its grace.
const (
	leftPart  = 3
	leftWhole = 4
)

// Allowed says which shards of a vault an operator may take over: those that their holders have
// lost, or are to leave, in their turn. What a holder says itself this node takes from its own
// audits; that it misses a holder, or some of its shards, counts only if enough members do. It
// is found out when it is first asked for.
func (t *Takeover) Allowed(p *volume.Stores, vault ident.CID) member.Left {
	var j *vaultJudge
	return func(s custody.Segment, by ident.PublicKey, certified time.Time) []int {
		if j == nil {
			contact, informed := t.Informed(p, vault)
			if !informed {
				return uninformed(s, by)
			}
			j = t.judge(p, vault)
			j.contact = contact
		}
		j.certified = certified
		return append(j.Left(s, by), j.placedWith(s, by)...)
	}
}

// placedWith lists the rows that are lost here, and that a quorum places with an operator. It need not wait for its turn.
//
// SPEC: The steward's own ledger counts that node's new receipt without a turn.
func (j *vaultJudge) placedWith(s custody.Segment, operator ident.PublicKey) []int {
	if len(j.agreed.Elsewhere) == 0 || operator.IsZero() {
		return nil
	}
	return slices.DeleteFunc(j.Left(s, ident.PublicKey{}), func(row int) bool {
		return j.agreed.Elsewhere[custody.Shard{Segment: s.CID, Index: row}] != operator
	})
}

// vaultJudge says what is left of one vault's segments.
type vaultJudge struct {
	*repair.Judge
	takeover  *Takeover
	parts     *volume.Stores
	vault     ident.CID
	holders   []custody.Holder
	agreed    Agreed
	contact   Contact
	certified time.Time // the segment that is asked about
}

// judge reads what is known here. What cannot be read says that nothing is lost.
func (t *Takeover) judge(p *volume.Stores, vault ident.CID) *vaultJudge {
	m, err := p.Member.Custody(vault)
	if err != nil {
		m = custody.New()
	}
	charter, known := p.Member.Charter(vault)
	j := &vaultJudge{takeover: t, parts: p, vault: vault, holders: m.Holders(), agreed: t.AgreedOn(vault)}
	audited, holders, agreed := Audits{Holders: foundOf(p.Board, vault)}, j.holders, j.agreed
	candidates := agreed.Candidates
	if len(candidates) == 0 && known == nil {
		candidates = everybody(charter, holders)
	}
	j.Judge = repair.NewJudge(repair.View{
		Custody: m, Grace: t.grace * leftPart / leftWhole, Candidates: candidates, Since: j.turnsFor, Partial: t.Drains(vault),
		Condition: func(h int) repair.Condition {
			c := audited.Condition(holders[h].Node, t.grace)
			removed := known == nil && !charter.Admits(holders[h].Operator)
			if removed {
				c = audited.Removed(holders[h].Node, t.grace)
			}
			if c.Silent > 0 {
				c = agreed.Silent[NameOf(holders[h])]
			}
			c.Leaving, c.Removed = c.Leaving || removed, removed
			return c
		},
		// A receipt is about few segments, and millions of shards may be missing.
		Missing: func(segment ident.CID) (rows []int) {
			found, _ := m.Find(segment)
			for row, h := range found.Held {
				if h == custody.Nowhere {
					continue
				}
				node, shard := holders[h].Node, custody.Shard{Segment: segment, Index: row}
				_, withheld := agreed.Withheld[ShardAt{vault, node, shardrpc.Ref(shard)}]
				if withheld || p.Board.Lacks(vault, node, shard) || agreed.Failed[node] && p.Board.Unproved(vault, node, shard) {
					rows = append(rows, row)
				}
			}
			return rows
		},
	})
	return j
}

// turnsFor says for how long operators have had their turns at a row.
func (j *vaultJudge) turnsFor(s custody.Segment, row int, danger bool) time.Duration {
	return min(j.since(s, row, danger), j.contact.turnsFor(j.takeover.now(), danger))
}

// since says for how long a row has been lost, or its holder to leave, as this node has found
// by its own clock.
func (j *vaultJudge) since(s custody.Segment, row int, danger bool) time.Duration {
	h, now := s.Held[row], j.takeover.now()
	if h == custody.Nowhere {
		return elapsed(j.certified, now)
	}
	if h >= len(j.holders) {
		return 0
	}
	name, node, shard := NameOf(j.holders[h]), j.holders[h].Node, custody.Shard{Segment: s.CID, Index: row}
	return max(
		j.agreed.Silent[name].Overdue(j.takeover.grace, danger), // stewards wait for as long
		elapsed(j.agreed.Leaving[name], now),
		elapsed(j.agreed.Withheld[ShardAt{j.vault, node, shardrpc.Ref(shard)}], now),
		elapsed(j.parts.Board.MissingSince(j.vault, node, shard), now),
	)
}

// elapsed is the time since then; none for what is not known.
func elapsed(since, now time.Time) time.Duration {
	if since.IsZero() {
		return 0
	}
	return now.Sub(since)
}

// everybody lists all who could be given shards, for a node that has not asked who is there:
// each operator of the charter with as much room as any other.
func everybody(charter ledger.Charter, holders []custody.Holder) (all []placement.Candidate) {
	there := map[ident.PublicKey]bool{}
	add := func(node, operator ident.PublicKey, zone string) {
		there[operator] = true
		all = append(all, placement.Candidate{Node: node, Operator: operator, Zone: ledger.ZoneOf(operator, zone), Space: 1 << 40, Weight: placement.Full})
	}
	for _, h := range holders {
		if charter.Admits(h.Operator) && !there[h.Operator] {
			add(h.Node, h.Operator, h.Zone)
		}
	}
	for _, m := range charter.Members {
		if !there[m.Operator] {
			add(m.Node, m.Operator, m.Zone)
		}
	}
	for _, o := range charter.Admitted {
		if !there[o] {
			add(ident.PublicKey{}, o, "")
		}
	}
	return all
}
