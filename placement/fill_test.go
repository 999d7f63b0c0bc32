package placement

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/erasure"
)

var twoOfFour = erasure.Code{K: 2, N: 4}

func noReserve(int64) int64 { return 0 }

// withSpace gives each node so many MiB.
func withSpace(nodes []Candidate, mebibytes ...int64) []Candidate {
	for i, space := range mebibytes {
		nodes[i].Space = space << 20
	}
	return nodes
}

func TestFillNamesItsLimits(t *testing.T) {
	for name, c := range map[string]struct {
		nodes         []Candidate
		reserve, want int64 // MiB
		limits        []int
	}{
		"two small operators": {withSpace(plain(4), 2000, 2000, 65, 64), 0, 128, []int{3, 2}},
		"a full operator":     {withSpace(plain(4), 2000, 0, 2000, 2000), 0, 0, []int{1}},
		"a reserve":           {withSpace(plain(4), 2000, 2000, 2000, 64), 14, 100, []int{3}},
		"a small site":        {withSpace(zoned(3, 2), 900, 900, 900, 10, 50), 0, 20, []int{3}},
		"two shards each":     {withSpace(plain(2), 900, 100), 0, 100, []int{1}},
		"the largest claim":   {withSpace(plain(4), math.MaxInt64>>20, 50, 50, 5), 0, 10, []int{3}},
	} {
		got := Fill(twoOfFour, c.nodes, 4, func(int64) int64 { return c.reserve << 20 })
		if short := c.want<<20 - got.Bytes; short < 0 || short > 16 || !slices.Equal(got.Limits, c.limits) {
			t.Errorf("%s: %+v, want %d MiB and %v", name, got, c.want, c.limits)
		}
	}
}

// unequalNodes returns 4 to 12 nodes of up to 8 operators, in up to 3 zones.
func unequalNodes(r *rand.Rand) []Candidate {
	operators, zones := 4+r.IntN(5), 1+r.IntN(3)
	nodes := plain(operators + r.IntN(5))
	for i := range nodes {
		nodes[i].Operator, nodes[i].Zone = nodes[i%operators].Operator, string(rune('a'+r.IntN(zones)))
		nodes[i].Space = 1 << (30 + r.IntN(6))
	}
	return nodes
}

// backUp places whole segments as one backup does, which learns of a full node only by its refusal.
func backUp(seed [32]byte, nodes []Candidate, row int64) (stored int64) {
	weighed, left := Bound(nodes), slices.Clone(nodes)
	usable := slices.Clone(weighed)
	for segment := 0; ; segment++ {
		placed, _ := Choose(seed, segment, twoOfFour, weighed)
		placed = LeaveFull(seeded(uint64(segment)), twoOfFour, usable, placed)
		for _, i := range placed {
			if i == None || left[i].Space < row {
				return stored
			}
			left[i].Space -= row
			if left[i].Space < row {
				usable[i].Space = 0
			}
		}
		stored += 2 * row
	}
}

func TestTheStatedRoomCanBeFilled(t *testing.T) {
	for seed := range uint64(25) {
		nodes := unequalNodes(rand.New(rand.NewPCG(seed, 0)))
		stated := Fill(twoOfFour, nodes, 4, noReserve)
		stored := backUp(seeded(seed+1), nodes, stated.Bytes/1500+1)
		if part := float64(stored) / float64(stated.Bytes); part < 0.9 || part > 1.2 || len(stated.Limits) == 0 {
			t.Errorf("seed %d: %.2f of %+v can be stored", seed, part, stated)
		}
	}
}

func TestMovesKeepTheRulesOfChoose(t *testing.T) {
	for seed := range uint64(100) {
		r := rand.New(rand.NewPCG(seed, 1))
		nodes := unequalNodes(r)
		placed, _ := Choose(seeded(seed), 0, twoOfFour, nodes)
		for range 6 {
			placed = Exchange(seeded(r.Uint64()), twoOfFour, nodes, placed)
			nodes[r.IntN(len(nodes))].Space = 0
			placed = LeaveFull(seeded(r.Uint64()), twoOfFour, nodes, placed)
			load := newLoad(nodes, placed, None)
			if len(load.op) != 4 || load.fullest() > LawOf(twoOfFour, nodes).InZone(4) {
				t.Fatalf("seed %d: %v breaks a limit", seed, placed)
			}
			if slices.ContainsFunc(placed, func(i int) bool { return !nodes[i].Takes() }) && Placeable(twoOfFour, nodes) == 4 {
				t.Fatalf("seed %d: %v stays on a full node", seed, placed)
			}
		}
	}
}

func TestExchangesFollowSpaceOneAtATime(t *testing.T) {
	nodes := withSpace(plain(10), 1, 1, 1, 1, 1, 3, 3, 3, 3, 3)
	placed, turns := []int{0, 1, 2, 3}, make([]int, len(nodes))
	for draw := range uint64(3000) {
		next, changed := Exchange(seeded(draw), twoOfFour, nodes, placed), 0
		for row, i := range next {
			turns[i]++
			if i != placed[row] {
				changed++
			}
		}
		if changed > 1 {
			t.Fatalf("%v follows %v", next, placed)
		}
		placed = next
	}
	if small, large := turns[:5], turns[5:]; slices.Min(small) < 400 || 2*slices.Min(large) < 3*slices.Max(small) {
		t.Errorf("the turns are %v", turns)
	}
}
