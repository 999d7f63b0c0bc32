package placement

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"holdfast/erasure"
)

// Whom Replace chooses may take the row, whatever is lost: an honest steward and those who
// judge by the same view never disagree. Who may not without others may with enough of them,
// if he has room at all.
func TestWhoIsChosenMayTakeOver(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes, code := network(t), lawful(t)
		seed := seeded(rapid.Uint64().Draw(t, "seed"))
		placed, _ := Choose(seeded(rapid.Uint64().Draw(t, "placed by")), 0, code, nodes)
		rows := rapid.SliceOfNDistinct(rapid.IntRange(0, code.N-1), 1, code.N-1, rapid.ID[int]).Draw(t, "rows")
		for i, to := range Replace(seed, code, nodes, placed, rows) {
			if to != None && !MayTake(seed, code, nodes, placed, rows, rows[i], nodes[to].Operator, 0) {
				t.Fatalf("row %d goes to candidate %d, who may not take it", rows[i], to)
			}
		}
		left := slices.Clone(placed)
		for _, row := range rows {
			left[row] = None
		}
		load, limit, zone := newLoad(nodes, left, None), Share(code, Operators(nodes)), LawOf(code, nodes).InZone(code.N)
		for i, c := range nodes {
			may := MayTake(seed, code, nodes, placed, rows, rows[0], c.Operator, len(nodes))
			if room := load.operator(nodes, i) < limit && load.zone[c.Zone] < zone; room && !may {
				t.Fatalf("candidate %d has room, and never comes to his turn", i)
			}
		}
	})
}

// Of 40 operators each is the first for about as many lost rows as any other, however much
// space he claims; and of two lost rows each has an order of its own.
func TestBoastersTakeOverNoMore(t *testing.T) {
	const rows = 3000
	nodes := plain(40)
	for i := range 5 {
		nodes[i].Space = 1 << 50
	}
	code, placed := erasure.Code{K: 4, N: 8}, []int{32, 33, 34, 35, 36, 37, 38, 39}
	first, both := make([]int, 40), 0
	for n := range rows / 2 {
		a := Replace(seeded(uint64(n)), code, nodes, placed, []int{0})[0]
		b := Replace(seeded(uint64(n)), code, nodes, placed, []int{1})[0]
		first[a]++
		first[b]++
		if a == b {
			both++
		}
	}
	for i, got := range first[:32] {
		if want := rows / 33; got < want/2 || got > want*3/2 {
			t.Errorf("operator %d takes over %d of %d rows, about %d expected", i, got, rows, want)
		}
	}
	if both > rows/2/10 {
		t.Errorf("both rows of %d of %d segments go to one operator", both, rows/2)
	}
}

// A small disk gets few rows, and the others' turn comes as if it were not there.
func TestSmallDisksTakeOverLess(t *testing.T) {
	nodes := plain(9)
	nodes[8].Space /= 10
	small := 0
	for n := range 2000 {
		if Replace(seeded(uint64(n)), erasure.Code{K: 1, N: 3}, nodes, []int{0, 1, None}, []int{2})[0] == 8 {
			small++
		}
	}
	if small < 20 || small > 120 { // a fifth of a seventh: 57
		t.Errorf("a tenth of the others' space gets %d of 2000 rows", small)
	}
}

// An operator who is not there, or takes nothing in the eyes of a member, has his turn too.
func TestAbsentOperatorsMayTakeOver(t *testing.T) {
	nodes, code, placed := plain(12), erasure.Code{K: 4, N: 8}, []int{0, 1, 2, 3, 4, 5, 6, 7}
	nodes[11].Space = 0
	by := nodes[11].Operator
	if MayTake(seeded(1), code, nodes, placed, []int{3}, 3, by, 0) {
		t.Error("one without space comes before those who have some")
	}
	if !MayTake(seeded(1), code, nodes, placed, []int{3}, 3, by, 4) {
		t.Error("his turn never comes")
	}
	if MayTake(seeded(1), code, nodes, placed, []int{3}, 4, by, 12) || MayTake(seeded(1), code, nodes, placed, []int{3}, 3, nodes[1].Operator, 12) {
		t.Error("a row that is not lost is taken, or one goes beyond the share")
	}
}
