package catalog

import (
	"context"
	"slices"

	"holdfast/ledger"
	"holdfast/snapshot"
)

// This file holds how a loss ends when its data is back in another source.

// withoutRegained takes out the losses whose data another source has, unless their own has gone on without it.
//
// SPEC: Such a backup counts if it is of the same device, or of one that has `full` rights and is not revoked.
func (cat *Catalog) withoutRegained(ctx context.Context, open []Loss) ([]Loss, error) {
	for _, lane := range cat.DeviceLanes() {
		if len(open) == 0 || cat.History.Revoked[lane] {
			continue
		}
		for _, links := range cat.bySource(lane) {
			last, err := cat.LastBackup(ctx, lane, links[0].Entry.Source)
			if err != nil {
				return open, err
			}
			open = slices.DeleteFunc(open, func(l Loss) bool {
				maySay := l.Newest.Link.Entry.Lane == lane || cat.History.Grants[lane].Rights == ledger.Full
				return maySay && last.hasRegained(l.Loss, l.Newest)
			})
		}
	}
	return open, nil
}

// hasRegained reports whether a snapshot says that the data of a loss was back after another snapshot had listed it.
func (s Snapshot) hasRegained(l snapshot.Loss, lister Snapshot) bool {
	return slices.ContainsFunc(s.Info.Regained, func(r snapshot.Loss) bool {
		return r.IsAt(l) && r.Back >= lister.Info.Started().UnixMilli()
	})
}
