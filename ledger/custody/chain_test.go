package custody_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "holdfast/internal/dev/seeded"
	"holdfast/ledger/custody"
)

// With one operator more than shards, each lost shard goes to the one that has none, and who
// has lost it takes the next. When the first of them moves his to another node of his own,
// all others keep theirs.
func TestRenewedClaimDisplacesNobody(t *testing.T) {
	m := settled(5) // the last operator has node 4, and node 5
	held := []int{0, 1, 2, 3}
	claims := []custody.Claim{
		{Index: 0, Holder: 4, Time: 1, Receipt: name(1)}, {Index: 1, Holder: 0, Time: 2, Receipt: name(2)},
		{Index: 2, Holder: 1, Time: 3, Receipt: name(3)}, {Index: 3, Holder: 2, Time: 4, Receipt: name(4)},
	}
	m.Settle(held, slices.Clone(claims), 1)
	if want := []int{4, 0, 1, 2}; !slices.Equal(held, want) {
		t.Fatalf("%v, not %v", held, want)
	}
	claims[0] = custody.Claim{Index: 0, Holder: 5, Time: 5, Receipt: name(5)} // of an operator's claims the newest is kept
	held = []int{0, 1, 2, 3}
	m.Settle(held, claims, 1)
	if want := []int{5, 0, 1, 2}; !slices.Equal(held, want) {
		t.Errorf("%v, not %v", held, want)
	}
}

// Where every shard went to an operator who had room, each is with who got it last, whatever
// was moved since, and however often: though of an operator's claims for a shard only the
// newest is known.
func TestHonestHoldersKeepTheirShards(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		operators := rapid.IntRange(3, 10).Draw(t, "operators")
		m, n := settled(operators), rapid.IntRange(2, 10).Draw(t, "n")
		most := (n + operators - 1) / operators
		body := make([]int, n)
		for row := range body {
			body[row] = row % operators
		}
		now, newest := slices.Clone(body), map[[2]int]custody.Claim{}
		for i := range rapid.IntRange(0, 40).Draw(t, "moves") {
			row, to := rapid.IntRange(0, n-1).Draw(t, "row"), rapid.IntRange(0, operators).Draw(t, "to")
			operator := min(to, operators-1) // the last one has two nodes
			has := 0
			for other, h := range now {
				if other != row && min(h, operators-1) == operator {
					has++
				}
			}
			if has < most {
				now[row] = to
				newest[[2]int{row, operator}] = custody.Claim{Index: row, Holder: to, Time: int64(i), Receipt: name(i)}
			}
		}
		var claims []custody.Claim
		for _, c := range newest {
			claims = append(claims, c)
		}
		held := slices.Clone(body)
		m.Settle(held, claims, most)
		if !slices.Equal(held, now) {
			t.Fatalf("%v, not %v", held, now)
		}
	})
}
