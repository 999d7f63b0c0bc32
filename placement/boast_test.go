package placement

import (
	"testing"

	"pgregory.net/rapid"

	"holdfast/erasure"
	_ "holdfast/internal/dev/seeded"
)

// Five of 40 operators who claim a petabyte each get more than n-k shards of few segments, and
// not of all.
func TestBoastersGetFewNewShards(t *testing.T) {
	const segments = 1000
	nodes, code := plain(40), erasure.Code{K: 4, N: 8}
	for i := range 5 {
		nodes[i].Space = 1 << 60
	}
	nodes = Bound(nodes)
	power := 0
	for s := range segments {
		placed, err := Choose(seeded(7), s, code, nodes)
		if err != nil {
			t.Fatal(err)
		}
		liars := 0
		for _, i := range placed {
			if i < 5 {
				liars++
			}
		}
		if liars > code.N-code.K {
			power++
		}
	}
	if power > segments/20 {
		t.Errorf("%d of %d segments are in their power", power, segments)
	}
}

// Standing scales what is left of a claim, so no claim makes up for failed audits.
func TestBoastingMakesUpForNoStanding(t *testing.T) {
	nodes := plain(40)
	nodes[0].Space, nodes[0].Weight = 1<<60, Full/100
	nodes = Bound(nodes)
	if failed, honest := nodes[0].weight(), nodes[1].weight(); failed > boast*honest/100 {
		t.Errorf("a failed holder weighs %d, an honest one %d", failed, honest)
	}
}

// Who takes shards does so still, and nobody gets more weight than he had, or than four
// times the median.
func TestBound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := network(t)
		bounded, sums := Bound(nodes), map[string]uint64{}
		var weights []uint64
		for i, c := range bounded {
			if c.Takes() != nodes[i].Takes() || c.Space > nodes[i].Space {
				t.Fatalf("%+v becomes %+v", nodes[i], c)
			}
			sums[c.Operator.String()] += c.weight()
		}
		before := map[string]uint64{}
		for _, c := range nodes {
			before[c.Operator.String()] += c.weight()
		}
		for _, w := range before {
			if w > 0 {
				weights = append(weights, w)
			}
		}
		for o, w := range sums {
			if most := boast * median(weights); w > most+uint64(len(nodes)) {
				t.Fatalf("operator %s weighs %d, and the median is %d", o, w, median(weights))
			}
		}
	})
}
