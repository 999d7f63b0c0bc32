package object

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"holdfast/erasure"
)

// A seed makes a reader fetch exactly k rows, and over many seeds every choice of k occurs.
func TestSubset(t *testing.T) {
	code := erasure.Code{K: 2, N: 4}
	b := newBed(t, code, 0)
	w := b.writer()
	b.store(w, noise(1<<16, 1))
	segment := b.finish(w).Segments[0].CID
	want, err := b.reader().Whole(t.Context(), segment)
	if err != nil {
		t.Fatal(err)
	}
	gets := func() (each [4]int64) {
		for i := range code.N {
			each[i] = b.node(i).Gets()
		}
		return each
	}
	choices := map[[4]int64]bool{}
	// The segment's CID is random: 128 seeds miss one of the 6 choices with probability 6*(5/6)^128 < 1e-9.
	for seed := range byte(128) {
		before := gets()
		r := b.reader(func(c *ReaderConfig) { c.Subset, c.Hedge = &Subset{seed}, time.Hour })
		got, err := r.Whole(t.Context(), segment)
		r.Close()
		if err != nil || !bytes.Equal(got, want) {
			t.Fatalf("seed %d: the segment differs: %v", seed, err)
		}
		asked := gets()
		for i := range asked {
			asked[i] -= before[i]
		}
		if !slices.Equal(slices.Sorted(slices.Values(asked[:])), []int64{0, 0, 1, 1}) {
			t.Fatalf("seed %d: requests per row are %v, want one each for %d rows", seed, asked, code.K)
		}
		choices[asked] = true
	}
	if len(choices) != 6 {
		t.Errorf("rows that were fetched: %v", choices)
	}
}
