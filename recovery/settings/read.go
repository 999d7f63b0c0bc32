package settings

import (
	"context"
	"slices"
	"sort"
	"time"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// Read returns Machines for an open vault, as of its last Sync. Unless asOf is zero, it leaves out all that is later.
func Read(ctx context.Context, cat *catalog.Catalog, asOf time.Time) ([]Machine, error) {
	all, err := cat.Snapshots(ctx, catalog.Filter{At: asOf})
	if err != nil {
		return nil, err
	}
	var unlisted []ident.CID
	for _, lane := range cat.DeviceLanes() {
		for _, l := range lastOfLane(ctx, cat, lane, asOf) {
			if l.IsBucketCommit() || cat.Releases.IsForgotten(l.CID) {
				unlisted = append(unlisted, l.CID)
			}
		}
	}
	more, err := cat.Deleted(ctx, unlisted) // it describes bucket commits too
	if err != nil {
		return nil, err
	}
	for _, entry := range unlisted {
		s := more[entry]
		s.Forgotten = cat.Releases.IsForgotten(entry)
		if asOf.IsZero() || !s.When().After(asOf) {
			all = append(all, s)
		}
	}
	found := Machines(all)
	for i, m := range found {
		found[i].Revoked = cat.History.Revoked[m.Device]
	}
	return found, nil
}

// lastOfLane returns the entries among which one has the settings that were in force at a time.
func lastOfLane(ctx context.Context, cat *catalog.Catalog, lane ident.PublicKey, asOf time.Time) []history.Link {
	links := slices.DeleteFunc(slices.Clone(cat.History.Lanes[lane]), func(l history.Link) bool { return !l.MayBeBackup() && !l.IsBucketCommit() })
	if !asOf.IsZero() {
		links = links[:sort.Search(len(links), func(i int) bool {
			return cat.ProveTime(ctx, &links[i]) != nil || links[i].Time.After(asOf)
		})]
	}
	return links[max(0, len(links)-2*snapshot.SettingsEvery):] // checkpoints may follow the last backup
}
