package backuprun

import (
	"cmp"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/index"
)

// This file keeps a reference set within ledger.MaxSpans runs, however scattered the segments of a large
// source become. A set may name more than its snapshot needs, but nothing that is released, lost or barred.
// So the segments that a backup may reuse are limited to fewer runs than a set can have, and the gaps
// between those that it needs are filled from them.
//
// SPEC: A writer whose set would have more runs also names the segments in the shortest gaps, and stores
// the data of the shortest runs again where those gaps are released.

// mostReusedRuns leaves room for the backup's own run, and for releases that arrive while it works.
const mostReusedRuns = ledger.MaxSpans - 1024

// isReferable reports whether the new snapshot may name a segment as one of this lane.
func (r *references) isReferable(id ident.CID) bool {
	isStored := r.dedup.stored.has(id) || r.dedup.partly.has(id)
	return isStored && !r.index().IsReleased(id) && !r.dedup.loans.segments[id]
}

// referable returns the numbers of those segments.
func (r *references) referable() ledger.Spans {
	numbers := make([]int64, 0, len(r.dedup.before.Segments))
	for _, seg := range r.dedup.before.Segments {
		if r.isReferable(seg.CID) {
			numbers = append(numbers, seg.Number)
		}
	}
	return ledger.NewSpans(numbers...)
}

// limitRuns has nothing built on the cheapest runs of referable segments beyond the limit. A run with a
// metadata segment is dear: the data that it lists goes with it.
func (r *references) limitRuns(most int) {
	if len(r.dedup.before.Segments) <= most {
		return
	}
	runs := r.referable()
	if len(runs) <= most {
		return
	}
	segs := slices.DeleteFunc(slices.Clone(r.dedup.before.Segments), func(seg index.Segment) bool { return !r.isReferable(seg.CID) })
	cost, listed := make([]int64, len(runs)), map[ident.CID]int64{}
	runOf := func(seg index.Segment) int {
		i, _ := slices.BinarySearchFunc(runs, seg.Number+1, func(s ledger.Span, n int64) int { return cmp.Compare(s.End(), n) })
		return i
	}
	for _, seg := range segs { // an entry's metadata segment is its last
		listed[seg.Entry]++
		if cost[runOf(seg)]++; seg.CID == r.dedup.before.Metas[seg.Entry] {
			cost[runOf(seg)] += listed[seg.Entry]
		}
	}
	dropped := map[int]bool{}
	for _, i := range cheapest(cost, len(runs)-most) {
		dropped[i] = true
	}
	var avoid []ident.CID
	unlisted := map[ident.CID]bool{}
	for _, seg := range slices.Backward(segs) {
		if dropped[runOf(seg)] || unlisted[seg.Entry] {
			avoid = append(avoid, seg.CID)
			unlisted[seg.Entry] = unlisted[seg.Entry] || seg.CID == r.dedup.before.Metas[seg.Entry]
		}
	}
	r.Avoid(avoid)
}

// fitRuns returns the needed numbers, with the shortest gaps filled while they are more than most runs.
// A gap needs no further metadata segment: it ends in entries that are needed, and has all of the others.
func (r *references) fitRuns(needed ledger.Spans, most int) ledger.Spans {
	if len(needed) <= most {
		return needed
	}
	return fillGaps(needed, r.referable(), len(needed)-most)
}

// fillGaps returns the needed numbers with at most n of their gaps: the shortest that are all referable.
func fillGaps(needed, referable ledger.Spans, n int) ledger.Spans {
	var gaps ledger.Spans
	var lengths []int64
	for i, next := range needed[1:] {
		if gap := (ledger.Span{First: needed[i].End(), Count: next.First - needed[i].End()}); referable.Covers(gap) {
			gaps, lengths = append(gaps, gap), append(lengths, gap.Count)
		}
	}
	var filled ledger.Spans
	for _, i := range cheapest(lengths, n) {
		filled = append(filled, gaps[i])
	}
	return needed.Union(filled)
}

// cheapest returns the indexes of the n lowest costs. Of equal ones the first is taken, so that one backup
// after another makes the same choice.
func cheapest(costs []int64, n int) []int {
	order := make([]int, len(costs))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(costs[a], costs[b]) })
	return order[:min(n, len(order))]
}
