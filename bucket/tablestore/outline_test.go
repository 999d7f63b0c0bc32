package tablestore

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/bucket/table"
	"holdfast/internal/dev/seeded"
)

func TestAPassageHidesNoKeyFromASelection(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 71))
	draw := func() (key []byte) {
		for range 4 + random.IntN(5) {
			key = append(key, "abcd"[random.IntN(4)])
		}
		return key
	}
	for range 500 {
		keys := make([][]byte, random.IntN(3*passagePrefixes))
		for i := range keys {
			keys[i] = draw()
		}
		only := selecting(table.Selection{Prefixes: [][]byte{draw(), draw()}, Deferred: draw()})
		prefixes := cover(slices.Clone(keys))
		hides := slices.ContainsFunc(keys, only.follows) && !slices.ContainsFunc(prefixes, only.mayFollow)
		if hides || len(prefixes) > passagePrefixes {
			t.Fatalf("%s are covered by %s", bytes.Join(keys, []byte(" ")), bytes.Join(prefixes, []byte(" ")))
		}
	}
}
