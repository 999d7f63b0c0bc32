package status

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// drawChallenges draws what each holder is asked to show: groups of random shards. What the
// shards must be is in their segments' descriptors.
func (c rollCall) drawChallenges(ctx context.Context, m *custody.Map, rolls []roll) error {
	drawn := draw(m, rolls, c.samples)
	var segments []ident.CID
	for _, r := range rolls {
		for _, shard := range drawn[r.holder] {
			segments = append(segments, shard.Segment)
		}
	}
	descriptors, err := c.descriptors(ctx, segments)
	if err != nil {
		return fmt.Errorf("choose audit samples: %w", err)
	}
	for i, r := range rolls {
		for _, shard := range drawn[r.holder] {
			if d, ok := descriptors[shard.Segment]; ok && shard.Index < len(d.Shards) {
				rolls[i].challenges = append(rolls[i].challenges, newChallenge(d, shard))
			}
		}
	}
	return nil
}

// newChallenge asks for a random group of a shard.
func newChallenge(d erasure.Descriptor, shard custody.Shard) shardrpc.Challenge {
	size := d.RowSize()
	return shardrpc.Challenge{
		Ref: shardrpc.Ref{Segment: shard.Segment, Index: shard.Index}, Group: rand.Int64N(store.Groups(size)),
		Shard: d.Shards[shard.Index], Size: size,
	}
}

// draw returns random shards of each holder, by its number, none twice: so many, or all that it has.
// Each is drawn by itself. Samples that come in clusters would miss a loss that does too.
func draw(m *custody.Map, rolls []roll, want int) [][]custody.Shard {
	drawn := make([][]custody.Shard, len(m.Holders()))
	places, passed := make([][]int64, len(drawn)), make([]int64, len(drawn))
	for _, r := range rolls {
		places[r.holder] = drawPlaces(r.shards, int64(want))
	}
	for s := range m.All() {
		for index, h := range s.Held {
			if h == custody.Nowhere {
				continue
			}
			if len(places[h]) > 0 && places[h][0] == passed[h] {
				drawn[h], places[h] = append(drawn[h], custody.Shard{Segment: s.CID, Index: index}), places[h][1:]
			}
			passed[h]++
		}
	}
	for _, shards := range drawn { // a busy holder is judged by the first ones
		rand.Shuffle(len(shards), func(i, j int) { shards[i], shards[j] = shards[j], shards[i] })
	}
	return drawn
}

// drawPlaces returns different random numbers below n, ascending: so many, or all. It is Floyd's algorithm.
func drawPlaces(n, want int64) []int64 {
	taken := map[int64]bool{}
	for last := max(n-want, 0); last < n; last++ {
		place := rand.Int64N(last + 1)
		if taken[place] {
			place = last
		}
		taken[place] = true
	}
	return slices.Sorted(maps.Keys(taken))
}
