package audit

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/store"
)

// pick is one group of one shard, drawn for a holder.
type pick struct {
	custody.Shard
	group   int64
	byShard bool // drawn with the same chance for every shard, and not for every group
	refused bool // in an earlier round, by a holder that served
}

// same reports whether two picks are of one group and one kind of draw.
func (p pick) same(q pick) bool {
	return p.Shard == q.Shard && p.group == q.group && p.byShard == q.byShard
}

// shardsOf returns the shard of each pick.
func shardsOf(picks []pick) (shards []custody.Shard) {
	for _, p := range picks {
		shards = append(shards, p.Shard)
	}
	return shards
}

// stock is what the ledger places with one node.
type stock struct {
	shards, bytes, groups int64
	places                []int64 // drawn: numbers of groups, ascending
	picks                 []pick
	largest               int64                  // groups of its largest shard
	lots                  []lot                  // drawn by shard, ascending
	spread                []pick                 // what the lots are
	lost                  map[custody.Shard]bool // that are not drawn, and not among groups
}

// lot is a draw by shard: the number of the shard, and a random number that chooses its group.
type lot struct{ shard, group int64 }

// stocks counts what each node should have: one pass over the map.
func stocks(m *custody.Map) map[ident.PublicKey]*stock {
	holders := m.Holders()
	all := make([]*stock, len(holders))
	nodes := map[ident.PublicKey]*stock{}
	for i, h := range holders {
		if nodes[h.Node] == nil {
			nodes[h.Node] = &stock{}
		}
		all[i] = nodes[h.Node]
	}
	for s := range m.All() {
		groups := store.Groups(s.RowSize)
		for _, h := range s.Held {
			if h != custody.Nowhere {
				k := all[h]
				k.shards, k.bytes, k.groups = k.shards+1, k.bytes+s.RowSize, k.groups+groups
				k.largest = max(k.largest, groups)
			}
		}
	}
	return nodes
}

// leaveOutLost keeps the shards that a holder is known to lack out of the draws, unless no other is
// left. A small rest would hardly ever be drawn, so a failed holder could not prove it.
func (k *stock) leaveOutLost(b *Board, at place, m *custody.Map) {
	lost, groups := map[custody.Shard]bool{}, k.groups
	for e := range b.each(bucketMissing, at.key()) {
		if a, ok := parseAbsence(e.value); ok && !a.promised() && !a.mute && Holds(m, at.node, e.shard) {
			found, _ := m.Find(e.shard.Segment)
			lost[e.shard], groups = true, groups-store.Groups(found.RowSize)
		}
	}
	if groups > 0 {
		k.lost, k.groups = lost, groups
	}
}

// uneven reports whether the shards differ in size. If not, a draw by group is a draw by shard too.
// It must be called before leaveOutLost.
func (k *stock) uneven() bool { return k.groups != k.shards*k.largest }

// drawShards draws a group of each of n shards, uniformly over shards. Small shards may be most of
// them, and a snapshot needs them as much as large ones, but draws by group hardly ever find them.
func (k *stock) drawShards(n int, random *rand.Rand) {
	for range n {
		k.lots = append(k.lots, lot{random.Int64N(k.shards - int64(len(k.lost))), random.Int64()})
	}
	slices.SortFunc(k.lots, func(a, b lot) int { return cmp.Compare(a.shard, b.shard) })
	k.lots = slices.CompactFunc(k.lots, func(a, b lot) bool { return a.shard == b.shard })
}

// draw draws n groups, uniformly over all groups.
func (k *stock) draw(n int, random *rand.Rand) {
	for range n {
		if k.groups > 0 {
			k.places = append(k.places, random.Int64N(k.groups))
		}
	}
	slices.Sort(k.places)
	k.places = slices.Compact(k.places)
}

// find says which groups of which shards were drawn: a second pass.
func find(m *custody.Map, nodes map[ident.PublicKey]*stock) {
	holders := m.Holders()
	all := make([]*stock, len(holders))
	type count struct{ groups, shards int64 }
	passed := map[*stock]*count{}
	for i, h := range holders {
		k := nodes[h.Node]
		if all[i] = k; passed[k] == nil {
			passed[k] = new(count)
		}
	}
	at := make([]*count, len(holders))
	for i, k := range all {
		at[i] = passed[k]
	}
	for s := range m.All() {
		groups := store.Groups(s.RowSize)
		for index, h := range s.Held {
			if h == custody.Nowhere || all[h].lost[custody.Shard{Segment: s.CID, Index: index}] {
				continue
			}
			k, before, shard := all[h], at[h].groups, custody.Shard{Segment: s.CID, Index: index}
			if next := len(k.spread); next < len(k.lots) && k.lots[next].shard == at[h].shards {
				k.spread = append(k.spread, pick{Shard: shard, group: k.lots[next].group % max(groups, 1), byShard: true})
			}
			*at[h] = count{before + groups, at[h].shards + 1}
			for len(k.picks) < len(k.places) && k.places[len(k.picks)] < before+groups {
				group := k.places[len(k.picks)] - before
				k.picks = append(k.picks, pick{Shard: shard, group: group})
			}
		}
	}
}
