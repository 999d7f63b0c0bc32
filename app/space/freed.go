package space

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/placement/holdings"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// FreedBy returns the bytes, with redundancy, that only some entries keep. Those in the trash still keep theirs.
func FreedBy(ctx context.Context, rep *replica.Replica, going, trashed map[ident.CID]bool) (int64, error) {
	var keeping []history.Link
	reasons := map[ident.CID]Reason{}
	for _, lane := range rep.DeviceLanes() {
		inTrash := slices.DeleteFunc(slices.Clone(rep.History.Lanes[lane]), func(l history.Link) bool { return !trashed[l.CID] })
		keeping = slices.Concat(keeping, liveEntries(rep, lane), inTrash)
	}
	for _, l := range keeping {
		if reasons[l.CID] = Snapshots; going[l.CID] {
			reasons[l.CID] = Deleted
		}
	}
	rep.FetchBodies(ctx, keeping)
	needed := needs{Snapshots: map[ident.PublicKey]ledger.Spans{}, Deleted: map[ident.PublicKey]ledger.Spans{}}
	if err := needed.add(ctx, rep, keeping, reasons); err != nil {
		return 0, err
	}
	stored, err := segments.Custody(ctx, rep)
	if err != nil {
		return 0, err
	}
	var freed []ident.CID
	for _, lane := range rep.DeviceLanes() {
		for _, l := range rep.History.Lanes[lane] {
			introduced, _ := rep.History.Introduced.Get(l) // Custody has read each entry that still has a segment
			for _, seg := range introduced {
				if needed[Deleted][lane].Contains(seg.Number) && !needed[Snapshots][lane].Contains(seg.Number) {
					freed = append(freed, seg.CID)
				}
			}
		}
	}
	return holdings.New(stored, holdings.Rule{}).Without(freed).Stored, nil
}
