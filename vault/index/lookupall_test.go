package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
)

func firstIDs(n int) []seal.ChunkID {
	ids := make([]seal.ChunkID, n)
	for i := range ids {
		ids[i] = hashed(i)
	}
	return ids
}

// agreeWithPlaces compares all places of some chunks, and those of each alone.
func agreeWithPlaces(t *testing.T, x *Index, ids []seal.ChunkID) {
	t.Helper()
	all, err := x.PlacesAll(seal.KindData, ids)
	must(t, err)
	for i, id := range ids {
		want, err := x.Places(seal.KindData, id)
		must(t, err)
		isLeftOut := func(p Place) bool { return !slices.Contains(all[i], p) }
		if len(all[i]) != len(want) || slices.ContainsFunc(want, isLeftOut) {
			t.Fatalf("chunk %d is at %v, and not at %v", i, all[i], want)
		}
	}
}

// Law: PlacesAll gives the places that Places gives.
func TestPlacesAllAgreeWithPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for round := range 4 {
		x := drawIndex(t, r)
		if round == 1 {
			damageBlock(t, r, x)
		}
		agreeWithPlaces(t, x, firstIDs(sweptPool+100))
	}
}

func TestChunksWithManyPlacesKeepThemAll(t *testing.T) {
	x := Mem(lane(1))
	for n := range 2 * spotsForEach {
		name := fmt.Sprint("segment ", n)
		must(t, x.AddCommit(cid("e"+name), lane(1), cid("m"+name), partOf(name, []int{0, 1, 2, 3, 4})))
	}
	agreeWithPlaces(t, x, append(firstIDs(6), hashed(2)))
}

func TestManyChunksAreFoundInALongRunAndBesideIt(t *testing.T) {
	x := reopen(t, config(t))
	x.longBlocks.Store(mostLongBlocks)
	chunks := rand.New(rand.NewPCG(seeded.Seed(t), 0)).Perm((shortRun + 1) * rowsInBlock)
	must(t, x.AddCommit(cid("entry"), lane(1), cid("meta"), partOf("data", chunks)))
	must(t, x.AddCommit(cid("later"), lane(1), cid("later meta"), partOf("later data", []int{7, len(chunks)})))
	agreeWithPlaces(t, x, firstIDs(len(chunks)+2))
}
