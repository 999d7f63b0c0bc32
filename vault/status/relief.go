package status

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p"
	"holdfast/p2p/notice/partial"
	"holdfast/placement"
)

// This file holds the rule of when a partial drain is worth advising: the stewards' rule is played on the
// vault's segments, and the room is measured again.

// Relief is a full node's partial drain.
type Relief struct {
	Name   string // of its operator
	DownTo int64  // bytes that it would keep
}

const (
	reliefSample = 2048 // segments
	leastGain    = 20   // the drains must add room for this part of what the vault stores
)

// DrainsSuffice reports whether partial drains would end the shortage. Their space returns only after days, so some room
// must be left until then. Afterwards the room must be well above Low, or the alarm would soon be back.
//
// SPEC: Drains are advised before a disk only if some room is left now, and they would raise it above a sixth of what the vault stores.
func (c Capacity) DrainsSuffice() bool { return c.Bytes > 0 && c.AfterDrains > c.Used/6 }

// findRelief returns the partial drains at some full nodes that would give the vault room; nil if there are none.
// It also returns the vault's room after these, and after those that are under way.
func (insp *Inspector) findRelief(st *Status, m *custody.Map, working, full []p2p.Node) (all []Relief, room int64) {
	if insp.Replica.Chain().SeatedStrangers() || !st.followsPartialDrains() {
		return nil, 0
	}
	e := newEvening(st, insp.holders.NewPlacer([16]byte{}, working).Candidates, working, full)
	noReserve := func(int64) int64 { return 0 } // the estimate of a gateway's is generous, and would hide what small nodes gain
	nodes := e.after(working)
	before, _, _ := insp.holders.Fill(nodes, noReserve)
	step, n := m.Len()/reliefSample+1, 0
	for s := range m.All() {
		n++
		if n%step == 0 {
			e.even(s, m.Holders(), s.RowSize*int64(step))
		}
	}
	after, _, _ := insp.holders.Fill(e.after(working), noReserve)
	if after-before > st.Report.Bytes/leastGain {
		all, nodes = e.drains(st, full), e.after(working)
	}
	room, _, _ = insp.holders.Fill(nodes, insp.gatewayReserve(st, m)) // as the alarm measures it
	return all, room
}

// followsPartialDrains reports whether a quorum of the members would count such moves.
func (st Status) followsPartialDrains() bool {
	able := 0
	for _, n := range st.up {
		if _, isMember := st.charter.MemberByNode(nodeOf(n)); isMember && n.KnowsPartial {
			able++
		}
	}
	return able >= st.charter.Quorum()
}

// evening moves shards from full nodes to emptier ones, on paper.
type evening struct {
	nodes  []placement.Candidate
	index  map[ident.PublicKey]int // of the nodes that work
	givers []int
	closed partial.Drains            // the nodes that take no offered shards
	given  map[ident.PublicKey]int64 // bytes; below zero for a taker
}

func newEvening(st *Status, candidates []placement.Candidate, working, full []p2p.Node) *evening {
	e := &evening{nodes: candidates, index: map[ident.PublicKey]int{}, closed: partial.Drains{}, given: map[ident.PublicKey]int64{}}
	for _, n := range working {
		i := slices.IndexFunc(candidates, func(c placement.Candidate) bool { return c.Node == nodeOf(n) })
		if i < 0 || n.State != p2p.Serving {
			continue
		}
		e.index[nodeOf(n)] = i
		if candidates[i].Takes() {
			e.nodes[i].Space = min(n.Space, mostUsed)
		}
		isFull := slices.ContainsFunc(full, func(f p2p.Node) bool { return nodeOf(f) == nodeOf(n) })
		if isFull || n.Partial.Active {
			e.closed[nodeOf(n)] = partial.Drain{Active: true}
		}
		canGive := n.KnowsPartial && !n.Partial.Active && st.spaces[nodeOf(n)].Capacity > 0
		if isFull && canGive {
			e.givers = append(e.givers, i)
		}
	}
	return e
}

// even moves a segment's shards, those of the fullest giver first, while that leaves the taker emptier than the giver.
func (e *evening) even(s custody.Segment, holders []custody.Holder, size int64) {
	placed := make([]int, len(s.Held))
	for row, h := range s.Held {
		if h == custody.Nowhere {
			return
		}
		var works bool
		if placed[row], works = e.index[holders[h].Node]; !works {
			return
		}
	}
	slices.SortFunc(e.givers, func(a, b int) int { return cmp.Or(cmp.Compare(e.nodes[a].Space, e.nodes[b].Space), a-b) })
	for _, i := range e.givers {
		from := &e.nodes[i]
		e.closed[from.Node] = partial.Whole()
		m, ok := placement.NextHandover(s, e.nodes, placed, e.closed)
		e.closed[from.Node] = partial.Drain{Active: true}
		if to := &e.nodes[m.To]; ok && to.Space-size >= from.Space+size {
			placed[m.Row], from.Space, to.Space = m.To, from.Space+size, to.Space-size
			e.given[from.Node] += size
			e.given[to.Node] -= size
		}
	}
}

// drains returns an order for each of some nodes that has given shards.
func (e *evening) drains(st *Status, full []p2p.Node) (all []Relief) {
	for _, n := range full {
		info := st.spaces[nodeOf(n)]
		if given := e.given[nodeOf(n)]; given > 0 {
			all = append(all, Relief{Name: st.nameOfNode(n), DownTo: max(info.Capacity-info.Free-info.Kept-given, 0)})
		}
	}
	return all
}

// after returns some nodes with the space that they would have. One that drains in part already will have room.
func (e *evening) after(working []p2p.Node) []p2p.Node {
	nodes := slices.Clone(working)
	for i, n := range nodes {
		nodes[i].Space = min(n.Space, mostUsed) + e.given[nodeOf(n)]
		if n.Partial.Active {
			nodes[i].Space = mostUsed
		}
	}
	return nodes
}
