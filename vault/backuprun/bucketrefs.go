package backuprun

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds the rule of what a bucket commit's reference set names: its new segments and the logs that it
// needs. Logs are in no index part, so it needs no earlier metadata segment.

// bucketRefs returns the reference set, and the number of the commit's first segment.
func (s session) bucketRefs(ctx context.Context, c BucketCommit, known segments.Numbered) (refs ledger.Raw, first int64, err error) {
	own := s.Device()
	if _, err := segments.Needed(ctx, s.Replica, own, 0); err != nil { // it reads the newest entry, which may be a backup
		return nil, 0, err
	}
	first = s.Replica.History.Segments(own, s.Replica.History.Height(own))
	needed, err := s.numbersOf(c, known)
	if err != nil {
		return nil, 0, err
	}
	needed[own] = needed[own].Union(ledger.Spans{{First: first, Count: int64(len(c.Closed)) + 1}})
	base := s.lastBucketSet(ctx)
	// The set of the last state stays until this one follows it, so its gaps are safe to fill.
	fitLanes(needed, mostReusedRuns, base.Numbers)
	fitLanes(needed, mostReusedRuns, s.unreleasedIn)
	set := ledger.Set{Lane: own}
	for lane, numbers := range needed {
		upto, err := s.finalUpTo(ctx, lane, numbers, base)
		if err != nil {
			return nil, 0, err
		}
		set = set.With(lane, upto, numbers)
	}
	refs, err = encodeSet(set, func() ledger.Set { return base })
	return refs, first, err
}

// numbersOf returns the numbers of the earlier segments that a commit needs.
func (s session) numbersOf(c BucketCommit, known segments.Numbered) (ledger.Numbers, error) {
	wanted := make(map[ident.CID]bool, len(c.Needs))
	for _, id := range c.Needs {
		wanted[id] = true
	}
	for _, seg := range c.Closed {
		if s.Replica.Releases.Segments[seg.CID] {
			wanted[seg.CID] = true
		}
	}
	lanes := map[ident.PublicKey][]int64{}
	for _, seg := range known.Segments {
		if wanted[seg.CID] && !s.Replica.Releases.Segments[seg.CID] {
			lanes[seg.Lane] = append(lanes[seg.Lane], seg.Number)
			delete(wanted, seg.CID)
		}
	}
	if len(wanted) > 0 { // only deleted commits name it, if any does
		id := slices.MinFunc(slices.Collect(maps.Keys(wanted)), ident.CID.Compare)
		return nil, fmt.Errorf("segment %.8s: %w, or is in no commit", id.Hex(), ErrNeedsReleased)
	}
	numbers := ledger.Numbers{}
	for lane, some := range lanes {
		numbers[lane] = ledger.NewSpans(some...)
	}
	return numbers, nil
}

// lastBucketSet returns the set of the lane's newest bucket commit that is not aside, or the zero value.
func (s session) lastBucketSet(ctx context.Context) ledger.Set {
	for _, l := range slices.Backward(s.Replica.History.Lanes[s.Device()]) {
		if !l.IsBucketCommit() || s.Replica.Releases.IsForgotten(l.CID) {
			continue
		}
		if aside, err := segments.IsPartial(ctx, s.Replica, l); aside && err == nil {
			continue
		}
		set, err := segments.ReferenceSet(ctx, s.Replica, l, 0)
		if err != nil {
			s.Replica.Options.Log.Debug("the reference set is written in full", "error", err)
		}
		return set
	}
	return ledger.Set{}
}

// unreleasedIn returns the numbers of a lane's segments that are known and not on their way out.
func (s session) unreleasedIn(lane ident.PublicKey) ledger.Spans {
	var numbers []int64
	for _, l := range s.Replica.History.Lanes[lane] {
		segs, _ := s.Replica.History.Introduced.Get(l)
		for _, seg := range segs {
			if !s.Replica.Index.IsReleased(seg.CID) {
				numbers = append(numbers, seg.Number)
			}
		}
	}
	return ledger.NewSpans(numbers...)
}

// fitLanes fills the shortest gaps with referable numbers while all lanes together have more than most runs.
func fitLanes(needed ledger.Numbers, most int, referable func(lane ident.PublicKey) ledger.Spans) {
	excess := -most
	for _, numbers := range needed {
		excess += len(numbers)
	}
	for _, lane := range slices.SortedFunc(maps.Keys(needed), ident.PublicKey.Compare) {
		if runs := len(needed[lane]); excess > 0 {
			needed[lane] = fillGaps(needed[lane], referable(lane), excess)
			excess -= runs - len(needed[lane])
		}
	}
}

// finalUpTo returns a final entry of another lane up to which some numbers exist.
func (s session) finalUpTo(ctx context.Context, lane ident.PublicKey, numbers ledger.Spans, base ledger.Set) (ident.CID, error) {
	if lane == s.Device() {
		return ident.CID{}, nil
	}
	for _, named := range base.Lanes {
		if named.Lane == lane && named.Numbers.End() >= numbers.End() {
			return named.UpTo, nil
		}
	}
	links := s.Replica.History.Lanes[lane]
	i := slices.IndexFunc(links, func(l history.Link) bool { return s.Replica.History.Introduced.Entries[l.CID].End() >= numbers.End() })
	if i < 0 {
		return ident.CID{}, fmt.Errorf("%w: lane %s has no segment %d", ledger.ErrRefs, lane.Short(), numbers.End()-1)
	}
	return links[i].CID, s.MakeFinal(ctx, links[i])
}
