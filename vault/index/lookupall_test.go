package index

import (
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/seal"
)

// Law: PlacesAll gives the places that Places gives.
func TestPlacesAllAgreeWithPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	ids := make([]seal.ChunkID, sweptPool+100)
	for i := range ids {
		ids[i] = hashed(i)
	}
	for range 4 {
		x := drawIndex(t, r)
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
}
