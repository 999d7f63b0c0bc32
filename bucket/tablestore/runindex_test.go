package tablestore

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/internal/dev/seeded"
)

func FuzzBounds(f *testing.F) {
	f.Add(encodeBounds(bytes.Fields([]byte("shop/1 shop/12/a t"))), 3)
	f.Fuzz(func(t *testing.T, p []byte, count int) {
		bounds := parseBounds(p, count)
		if bounds == nil || len(p) > maxBounds {
			return
		}
		again := parseBounds(encodeBounds(bounds), count)
		if !slices.IsSortedFunc(bounds, bytes.Compare) || !slices.EqualFunc(bounds, again, bytes.Equal) {
			t.Errorf("%q became %q", bounds, again)
		}
	})
}

// Each chunk has one short key, so ranges often begin and end at a bound.
func TestTheSearchFindsEveryChunkOfARange(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 2))
	someKeys := func(most int) [][]byte {
		keys := make([][]byte, 1+random.IntN(most))
		for i := range keys {
			for range 1 + random.IntN(4) {
				keys[i] = append(keys[i], "\x00a\xff"[random.IntN(3)])
			}
		}
		slices.SortFunc(keys, bytes.Compare)
		return slices.CompactFunc(keys, bytes.Equal)
	}
	for range 5000 {
		keys, ranges := someKeys(30), keyRanges(Disjoint(someKeys(3)))
		s := runSource{chunks: make([]table.Chunk, len(keys)), sorted: true}
		for i, key := range keys[1:] {
			s.bounds = append(s.bounds, separator(keys[i], key))
		}
		found, err := s.find(t.Context(), &content{}, ranges)
		check(t, err)
		spare := len(found)
		for i, key := range keys {
			if !ranges.has(key) {
				continue
			}
			if spare--; !slices.Contains(found, i) {
				t.Fatalf("the search for %q in %q has missed %q", ranges, keys, key)
			}
		}
		if spare > 2*len(ranges) {
			t.Fatalf("the search for %q in %q has found %v", ranges, keys, found)
		}
	}
}

func TestARunThatWouldMisleadASearchIsRefused(t *testing.T) {
	for chunks, want := range map[string]error{"a b|m n": nil, "b a|m": ErrMalformed, "a m|n": ErrMalformed, "a|b n": ErrMalformed} {
		s := runSource{sorted: true, bounds: [][]byte{[]byte("m")}}
		var got error
		for i, keys := range strings.Split(chunks, "|") {
			var plain []byte
			for _, key := range bytes.Fields([]byte(keys)) {
				plain = appendChange(plain, &change{Row: table.Row{Key: key}})
			}
			_, err := s.parse(i, plain)
			got = errors.Join(got, err)
		}
		if !errors.Is(got, want) {
			t.Errorf("%s: %v", chunks, got)
		}
	}
}

func TestLullsAddFewCommits(t *testing.T) {
	for growth, want := range map[int64]int{0: 0, 4 << 10: 0, 400 << 10: 6, 1 << 20: 0} {
		var l lull
		var open int64
		commits := 0
		for second := range int64(3600) {
			if open += growth; l.tick(time.Unix(second, 0), open, 0) {
				open = 0
				commits++
			}
		}
		if commits != want {
			t.Errorf("%d bytes a second add %d commits in an hour, and not %d", growth, commits, want)
		}
	}
}
