package space

import (
	"context"

	"holdfast/internal/ident"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// OfCheckpoints returns the bytes, with redundancy, that only the checkpoints of unfinished backups keep.
func OfCheckpoints(ctx context.Context, rep *replica.Replica) (int64, error) {
	var live []history.Link
	for _, lane := range rep.DeviceLanes() {
		live = append(live, liveEntries(rep, lane)...)
	}
	rep.FetchBodies(ctx, live)
	checkpoints := map[ident.CID]bool{}
	for _, l := range live {
		partial, err := segments.IsPartial(ctx, rep, l)
		if err != nil {
			return 0, err
		}
		if partial {
			checkpoints[l.CID] = true
		}
	}
	if len(checkpoints) == 0 {
		return 0, nil
	}
	return FreedBy(ctx, rep, checkpoints, nil)
}
