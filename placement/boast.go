package placement

import (
	"math/bits"
	"slices"

	"holdfast/internal/ident"
)

// boast is how many times the median weight an operator has at most.
const boast = 4

// Bound returns the nodes with their space such that no operator has more than four times the median
// space or weight of those that take shards. It is for who places a whole commit: its shards are
// then spread by one list.
//
// SPEC: Claimed space counts for at most four times the median, so that exaggerating gains
// little.
func Bound(nodes []Candidate) []Candidate {
	// Space comes first: a large enough claim would otherwise make up for any standing.
	return boundBy(boundBy(nodes, Candidate.space), Candidate.weight)
}

// space is a node's weight if its standing were full.
func (c Candidate) space() uint64 {
	if !c.Takes() {
		return 0
	}
	return uint64(min(c.Space, maxWeight))
}

// boundBy is Bound for one measure.
func boundBy(nodes []Candidate, measure func(Candidate) uint64) []Candidate {
	sums := map[ident.PublicKey]uint64{}
	for _, c := range nodes {
		if w := measure(c); w > 0 {
			sums[c.Operator] += w
		}
	}
	weights := make([]uint64, 0, len(sums))
	for _, w := range sums {
		weights = append(weights, w)
	}
	most := min(median(weights), 1<<61) * boast
	bounded := slices.Clone(nodes)
	for i, c := range nodes {
		if sum := sums[c.Operator]; c.Takes() && sum > most {
			hi, lo := bits.Mul64(uint64(min(c.Space, maxWeight)), most)
			space, _ := bits.Div64(hi, lo, sum) // below c.Space
			bounded[i].Space = max(int64(space), 1)
		}
	}
	return bounded
}

// median returns the middle one of some weights, the lower one of two; 0 of none.
func median(weights []uint64) uint64 {
	if len(weights) == 0 {
		return 0
	}
	slices.Sort(weights)
	return weights[(len(weights)-1)/2]
}
