package offline

import (
	"context"
	"slices"

	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// keepNeeded takes back the release of the segments that live snapshots need. A rollback can undo a deletion
// that has reached the copy, and leave no entry that shows it. Later backups then build on that data again.
//
// SPEC: A segment counts as not released while a live snapshot needs it.
func keepNeeded(ctx context.Context, rep *replica.Replica) {
	if len(rep.Releases.Segments) == 0 {
		return
	}
	isGone := func(l history.Link) bool {
		return l.Entry.Kind != ledger.KindSnapshot || rep.Releases.IsForgotten(l.CID)
	}
	needed := ledger.Numbers{}
	for _, lane := range rep.History.Lanes {
		for set, err := range segments.ReferenceSets(ctx, rep, slices.DeleteFunc(slices.Clone(lane), isGone)) {
			if err == nil { // its reader reports a snapshot without a set
				needed.AddSet(set)
			}
		}
	}
	for lane, numbers := range needed {
		for _, l := range rep.History.Lanes[lane] {
			encoded, _ := rep.History.CachedBody(l)
			body, err := ledger.ParseSnapshotBody(encoded)
			if err != nil { // a hold
				continue
			}
			first, _ := body.FirstNumber(lane)    // members have checked the body
			introduced, _ := body.ParseSegments() // likewise
			for i, s := range introduced {
				if numbers.Contains(first + int64(i)) {
					delete(rep.Releases.Segments, s.CID)
				}
			}
		}
	}
}
