package offsite

import (
	"context"
	"slices"

	"holdfast/vault"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file tells which segments each snapshot needs. It reads the bodies of deleted snapshots, so only a copy
// that is behind asks for it.

// snapshotsOf leaves out objects and tag records, which belong to no source.
func snapshotsOf(s *vault.Session) (all []snapshot) {
	for _, lane := range s.Replica.DeviceLanes() {
		for _, l := range s.Replica.History.Lanes[lane] {
			if l.MayBeBackup() || l.IsBucketCommit() {
				all = append(all, snapshot{
					Entry: l.CID, Source: sourceID{lane, l.Entry.Source}, Height: l.Entry.Height, Time: l.Time,
					Deleted: s.Replica.Releases.IsForgotten(l.CID), DeletedBy: s.Replica.Releases.Forgotten[l.CID], IsCommit: l.IsBucketCommit(),
				})
			}
		}
	}
	return all
}

func (v *vaultSource) SegmentsOf(ctx context.Context, s snapshot) (all []segment, _ error) {
	rep := v.session.Replica
	l := rep.History.Lanes[s.Source.lane][s.Height-1]
	if partial, err := segments.IsPartial(ctx, rep, l); err != nil || partial {
		return nil, err
	}
	set, err := segments.ReferenceSet(ctx, rep, l, 0)
	if err != nil {
		return nil, err
	}
	own, err := segments.Introducers(ctx, rep, l, set)
	if err != nil {
		return nil, err
	}
	lenders, err := segments.Lenders(ctx, rep, set)
	if err != nil {
		return nil, err
	}
	for _, introducer := range slices.Concat(own, lenders) {
		in := rep.History.Introduced.Entries[introducer.CID]
		for rows, number := in.Rows, in.First; len(rows) > 0; number++ {
			var row history.PlacedRow
			if row, rows = history.NextRow(rows); set.Contains(introducer.Entry.Lane, number) {
				all = append(all, segment{ID: row.Segment, Rows: row.K})
			}
		}
	}
	return all, nil
}
