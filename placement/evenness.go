package placement

import (
	"slices"
	"sort"
)

// This file holds the rule of how evenly shards are spread over zones. A zone is an operator's own
// claim: if evenness came first, a few operators with a zone each would get a shard of every segment.
//
// SPEC: Within that limit shards spread evenly over zones, but no zone is counted on for more than
// twice its operators' part of them.

// zoneBoast is how many times its part of the shards a zone is counted on for.
const zoneBoast = 2

// evenLimit returns how many of n shards a zone must be allowed, given how many each could take.
func evenLimit(inZone map[string]int, n int) int {
	total := 0
	for _, have := range inZone {
		total += have
	}
	return sort.Search(n, func(limit int) bool {
		sum := 0 // in shards, times total
		for _, have := range inZone {
			sum += min(min(have, limit)*total, zoneBoast*n*have)
		}
		return sum >= n*total
	})
}

// evenBelow returns the load up to which zones are equally good for one more of n shards. Nodes without
// space count too, so that members agree. With few operators, no zone can get more than its due.
func evenBelow(nodes []Candidate, n int) int {
	if Operators(nodes) <= zoneBoast*n {
		return 0
	}
	inZone := map[string]int{}
	for _, zones := range zonesOf(nodes) {
		inZone[slices.Min(zones)]++
	}
	return evenLimit(inZone, n) - 1
}
