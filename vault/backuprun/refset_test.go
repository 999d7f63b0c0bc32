//go:build slow

package backuprun

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// Law: a long history of backups, each of which stores some segments and needs some of
// the older ones no more, takes at most 10 bytes of reference sets for each MB that it
// stores; and what is written means the set.
func TestReferenceSetsAreSmall(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "2,000 snapshots, by one goroutine")
	t.Parallel()
	seed := seeded.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	lane := ledgertest.Key("device").Public()
	var base ledger.Set
	var numbers ledger.Spans
	bytes, deltas, next := 0, 0, int64(0)
	const snapshots, segments, size = 2000, 10, 32 << 20
	for i := range snapshots {
		for range random.IntN(4) {
			if next > 0 {
				gone := random.Int64N(next)
				numbers = numbers.Minus(ledger.Spans{{First: gone, Count: 1 + random.Int64N(3)}})
			}
		}
		numbers = numbers.Union(ledger.Spans{{First: next, Count: segments}})
		next += segments
		set := ledger.Set{Lane: lane}.With(lane, ident.CID{}, numbers)
		p, err := encodeSet(set, func() ledger.Set { return base })
		if err != nil {
			t.Fatal(err)
		}
		r, err := ledger.ParseRefSet(p)
		if err != nil {
			t.Fatal(err)
		}
		if base, err = r.Resolve(lane, ident.SumDagCBOR([]byte(fmt.Sprint(i))), base); err != nil || !reflect.DeepEqual(base.Numbers(lane), numbers) {
			t.Fatalf("seed %d, snapshot %d: %v", seed, i, err)
		}
		bytes += len(p)
		if !r.IsFull() {
			deltas++
		}
	}
	perMB := float64(bytes) / (snapshots * segments * size / 1e6)
	t.Logf("%d runs of numbers at the end, %d of %d sets are deltas, %.2f bytes for each MB", len(numbers), deltas, snapshots, perMB)
	if perMB > 10 {
		t.Errorf("%.2f bytes for each MB", perMB)
	}
}
