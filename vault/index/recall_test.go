package index

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
)

// Law: while commits come and segments are released, RecallOwn names only a place that Own could, and denies only a
// chunk for which Own has none.
func TestRecallOwnAgreesWithOwn(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	answers := map[bool]int{} // by whether they had a place
	for round := range 3 {
		x := drawIndex(t, r)
		x.SetSigned(nil)
		for step := range 4 {
			for range 4 * weighEvery {
				id := hashed(r.IntN(sweptPool + 500))
				if place, isKnown := x.RecallOwn(id); isKnown {
					answers[place.Segment.Defined()]++
					checkRecalled(t, x, id, place)
				}
			}
			name := fmt.Sprint("later ", round, step)
			must(t, x.AddCommit(cid("e"+name), lane(1), cid("m"+name), partOf(name, r.Perm(sweptPool)[:500])))
			released := maps.Clone(*x.released.Load())
			released[cid(fmt.Sprint("segment ", r.IntN(6)))] = true
			x.SetReleased(released)
		}
	}
	if len(answers) < 2 {
		t.Errorf("the search has not met both sorts of answers: %v", answers)
	}
}

func checkRecalled(t *testing.T, x *Index, id seal.ChunkID, got Place) {
	t.Helper()
	_, isOwn := x.Own(seal.KindData, id, lane(1))
	if isOwn != got.Segment.Defined() {
		t.Fatalf("chunk %v is recalled at %+v; Own finds it: %v", id, got, isOwn)
	}
	if !isOwn {
		return
	}
	places, err := x.Places(seal.KindData, id)
	must(t, err)
	isListed := slices.ContainsFunc(places, func(p Place) bool { return p.Segment == got.Segment && p.Lane == lane(1) })
	if !isListed || x.IsReleased(got.Segment) {
		t.Fatalf("chunk %v is recalled at %+v, which is released or not among %+v", id, got, places)
	}
}
