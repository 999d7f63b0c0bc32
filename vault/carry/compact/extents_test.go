//go:build slow

package compact

import (
	"math/rand/v2"
	"testing"
)

// Each chunk is new exactly once, in any order, and a segment that is all used takes one extent.
func TestExtentsCountEachChunkOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		offsets := []uint32{0}
		for range 1 + random.IntN(60) {
			offsets = append(offsets, offsets[len(offsets)-1]+1+random.Uint32N(5))
		}
		var counted extents
		for seen := map[int]bool{}; len(seen) < len(offsets)-1; {
			i := random.IntN(len(offsets) - 1)
			if counted.add(offsets[i], offsets[i+1]-offsets[i]) == seen[i] {
				t.Fatalf("chunk %d of %v, seen before: %t; %v", i, offsets, seen[i], counted)
			}
			seen[i] = true
		}
		if len(counted) != 1 {
			t.Fatalf("%v for the chunks at %v", counted, offsets)
		}
	}
}
