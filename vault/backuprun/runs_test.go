//go:build slow

package backuprun

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/index"
)

// scattered returns a commit whose lane has entries of perEntry segments each, and the released ones among
// them. All others are stored, unless their metadata segment is released.
func scattered(t *testing.T, entries, perEntry int, isReleased func(number int) bool) (*commit, ledger.Spans) {
	c := commitOn(t)
	c.session.Replica.Profile.Device = ledgertest.Key("device")
	c.dedup.before.Metas = map[ident.CID]ident.CID{}
	var released []ident.CID
	var numbers []int64
	for e := range entries {
		entry := ident.SumDagCBOR(fmt.Append(nil, "entry ", e))
		first := len(c.dedup.before.Segments)
		for n := first; n < first+perEntry; n++ {
			seg := index.Segment{CID: ident.SumDagCBOR(fmt.Append(nil, n)), Entry: entry, Number: int64(n)}
			c.dedup.before.Segments, c.dedup.before.Metas[entry] = append(c.dedup.before.Segments, seg), seg.CID
			if isReleased(n) || isReleased(first+perEntry-1) {
				released, numbers = append(released, seg.CID), append(numbers, seg.Number)
			}
		}
	}
	c.dedup.numbered = int64(len(c.dedup.before.Segments))
	c.dedup.stored.add(false, c.dedup.before.Segments...)
	c.session.Avoid(released)
	return c, ledger.NewSpans(numbers...)
}

// reuse has the commit need the segments that it may reuse and that are wanted, and returns their numbers
// with those of their metadata segments.
func reuse(c *commit, wanted func(number int64) bool) ledger.Spans {
	var numbers []int64
	perEntry := int64(len(c.dedup.before.Segments) / len(c.dedup.before.Metas))
	for _, seg := range c.dedup.before.Segments {
		if wanted(seg.Number) && !c.session.Replica.Index.IsReleased(seg.CID) && c.dedup.stored.use(seg.CID) {
			numbers = append(numbers, seg.Number, seg.Number/perEntry*perEntry+perEntry-1)
		}
	}
	return ledger.NewSpans(numbers...)
}

// Law: whatever is released and whatever is needed, the set fits, has all that is needed, and names nothing
// that is released. Data is stored again only if the runs that are left are too many.
func TestRunsAlwaysFit(t *testing.T) {
	t.Parallel()
	seed := seeded.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	const most = 8
	for round := range 100 {
		gone, unused := random.Perm(120)[:random.IntN(40)], random.Float64()
		c, released := scattered(t, 20, 6, func(n int) bool { return slices.Contains(gone, n) })
		before := c.refs.referable()
		c.refs.limitRuns(most)
		after := c.refs.referable()
		if len(after) > most || len(before) <= most && after.Count() != before.Count() {
			t.Fatalf("seed %d, round %d: %v may be reused of %v", seed, round, after, before)
		}
		needed := reuse(c, func(int64) bool { return random.Float64() > unused })
		set := c.refs.fitRuns(needed, most)
		if len(set) != min(len(needed), most) || !set.Holds(needed) || !after.Holds(set) || len(set.Common(released)) > 0 {
			t.Fatalf("seed %d, round %d: %v for %v; released are %v", seed, round, set, needed, released)
		}
	}
}

// One segment in three is unused in a source of 7 TB. First they are all still there, then all released.
func TestScatteredSourceGetsAReferenceSet(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "217,600 segments, by one goroutine")
	t.Parallel()
	unused := func(n int) bool { return n%3 == 0 && n%128 != 127 }
	for name, isReleased := range map[string]func(int) bool{"stored": func(int) bool { return false }, "released": unused} {
		c, released := scattered(t, 1700, 128, isReleased)
		c.refs.limitRuns(mostReusedRuns)
		needed := reuse(c, func(n int64) bool { return !unused(int(n)) })
		p, err := c.refs.encode(t.Context(), 2)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		r, _ := ledger.ParseRefSet(p)
		set, err := r.Resolve(c.session.Device(), ident.SumDagCBOR(p), ledger.Set{})
		numbers := set.Numbers(c.session.Device())
		if err != nil || len(numbers) < mostReusedRuns || !numbers.Holds(needed) || len(numbers.Common(released)) > 0 {
			t.Errorf("%s: %d runs for %d, %v", name, len(numbers), len(needed), err)
		}
	}
}
