package status

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/placement/holdings"
	"holdfast/vault/holders"
)

// This file holds the rule that joins a check with the status that closes it. Each shard is judged
// once, at the holder that has it now, and all margins follow from that.

// Reading is what a check has found, shard by shard.
type Reading struct {
	Began    time.Time
	Full     bool                 // good shards were read to the end
	Audits   []ledger.AuditReport // from before a full reading
	Shards   map[ident.CID][]Seen // by segment and index
	Searched []ident.CID          // segments with too few good shards, which were read from other nodes
}

// Seen is one shard of a Reading.
type Seen struct {
	Node   ident.PublicKey
	Listed bool // the node said that it has it
	Good   bool
}

// at returns what was found when a node was asked for a shard. Ok is false if it was not.
func (r *Reading) at(sh custody.Shard, node ident.PublicKey) (seen Seen, ok bool) {
	all := r.Shards[sh.Segment]
	if sh.Index >= len(all) || all[sh.Index].Node != node {
		return Seen{}, false
	}
	return all[sh.Index], true
}

// conduct is how one node did in a Reading.
type conduct struct {
	good, bad int64
	caught    bool // it listed a bad shard
}

func (r *Reading) byNode() map[ident.PublicKey]conduct {
	all := map[ident.PublicKey]conduct{}
	for _, shards := range r.Shards {
		for _, seen := range shards {
			c := all[seen.Node]
			if seen.Good {
				c.good++
			} else {
				c.bad++
				c.caught = c.caught || seen.Listed
			}
			all[seen.Node] = c
		}
	}
	return all
}

// lapsed reports whether a holder may have lost shards since they were found good. A check can take hours.
func (r *Reading) lapsed(st *Status, h *HolderStatus, c conduct) bool {
	if c.good == 0 {
		return false
	}
	before, _ := holders.Audited(r.Audits, h.Node, st.Believable)
	foundSince := h.Known > max(before.Missing, c.bad) || h.failed && !ledger.HasFailed(r.Audits, h.Node, len(st.charter.Members))
	return h.silent() || h.Partial || foundSince || slices.ContainsFunc(h.lacking(), func(sh custody.Shard) bool {
		seen, _ := r.at(sh, h.Node)
		return seen.Good
	})
}

// weighReading is weigh for a status that closes a check.
func (insp *Inspector) weighReading(st *Status, m *custody.Map, r *Reading) {
	conducts := r.byNode()
	numbered, vouched := make([]*HolderStatus, len(m.Holders())), make([]bool, len(m.Holders()))
	st.held = st.newHoldings(m)
	searched := r.Searched
	for i := range st.Holders {
		h := &st.Holders[i]
		h.Doubted = h.Doubted || conducts[h.Node].caught
		numbered[h.holder], vouched[h.holder] = h, r.Full && !r.lapsed(st, h, conducts[h.Node])
		if !vouched[h.holder] {
			searched = nil // it may have served the search
		}
		st.noteLacking(*h)
	}
	allRead := r.Full
	for s := range m.All() {
		for index, number := range s.Held {
			if number == custody.Nowhere {
				continue
			}
			h, sh := numbered[number], custody.Shard{Segment: s.CID, Index: index}
			switch seen, asked := r.at(sh, h.Node); {
			case seen.Good && vouched[number]:
			case asked && !seen.Good:
				st.noteNotShown(*h, sh)
			case h.knowledge() != holdings.Proved:
				st.held.NoteShard(sh, h.knowledge())
			default:
				allRead = false
			}
		}
	}
	if allRead {
		st.Read = r.Began
	}
	insp.weigh(st)
	st.found(m, searched)
}

// found takes segments that a search has read off the lost ones. No margin rests on them, because a
// liar may have named the nodes.
func (st *Status) found(m *custody.Map, searched []ident.CID) {
	if len(searched) == 0 {
		return
	}
	r, lost := &st.Report, m.Lost(st.held.Missing(holdings.Unknown))
	for _, id := range searched {
		if s, _ := m.Find(id); lost[id] {
			delete(lost, id)
			r.LostBytes -= s.Bytes()
		}
	}
	r.LostCount, r.Lost = len(lost), slices.DeleteFunc(r.Lost, func(id ident.CID) bool { return !lost[id] })
	if r.LostCount+st.Doubtful == 0 && st.Withstands < 0 {
		st.Withstands, st.Nodes, r.Worst.Live = 0, 0, r.Worst.Code.K
	}
}
