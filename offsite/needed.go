package offsite

import (
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/offsite/destination"
)

// needs adds up the reference sets of the snapshots that are not deleted, by the end of their holds.
type needs struct {
	now    time.Time
	byHold map[int64]ledger.Numbers // by the end in seconds; 0 for the snapshots that an ordinary lock outlasts
}

func newNeeds(now time.Time) needs { return needs{now, map[int64]ledger.Numbers{}} }

// add takes a snapshot's set. Ends are rounded up to a day, and cut at the longest lock, so that there are few.
func (n needs) add(set ledger.Set, kept ledger.Kept) {
	var end int64
	if left := ledger.Time(kept.Until).Sub(n.now); left > destination.Promise {
		longest := destination.HeldPromise + destination.Promise // a run renews by it while the vault is away
		end = n.now.Add(min(left, longest)).Truncate(destination.Day).Add(destination.Day).Unix()
	}
	if n.byHold[end] == nil {
		n.byHold[end] = ledger.Numbers{}
	}
	n.byHold[end].AddSet(set)
}

// place is a segment's number in its lane.
type place struct {
	lane   ident.PublicKey
	number int64
}

// heldNumbers are the segments whose longest hold has one end. That is zero for no hold.
type heldNumbers struct {
	until   time.Time
	numbers ledger.Numbers
}

// holds has each needed segment once.
type holds []heldNumbers

// byLongestHold also counts the segments.
func (n needs) byLongestHold() (all holds, count int64) {
	seen := ledger.Numbers{}
	for _, end := range slices.Backward(slices.Sorted(maps.Keys(n.byHold))) {
		h := heldNumbers{numbers: n.byHold[end].Minus(seen)}
		if end != 0 {
			h.until = time.Unix(end, 0)
		}
		all = append(all, h)
		seen.AddAll(n.byHold[end])
	}
	return all, seen.Count()
}

// of returns the end of a segment's longest hold, and whether it is needed at all.
func (all holds) of(at place) (until time.Time, isNeeded bool) {
	for _, h := range all {
		if h.numbers[at.lane].Contains(at.number) {
			return h.until, true
		}
	}
	return time.Time{}, false
}

// each calls a function once for each needed segment, with the end of its longest hold, until it returns false.
func (n needs) each(yield func(place, time.Time) bool) {
	all, _ := n.byLongestHold()
	for _, h := range all {
		for lane, spans := range h.numbers {
			for _, span := range spans {
				for number := span.First; number < span.End(); number++ {
					if !yield(place{lane, number}, h.until) {
						return
					}
				}
			}
		}
	}
}
