package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/vault/loss"
	"holdfast/vault/history"
	"holdfast/vault/snapshot"
)

// This file holds the rule of which sudden losses of backups are open. Each backup repeats those of its source, so only
// the newest is opened.

// Loss is the oldest open loss of a source.
type Loss struct {
	snapshot.Loss
	Newest Snapshot // of the source
	// Last is the snapshot before the loss, or its replacement. It is not Open if it was deleted.
	Last Snapshot
	Kept bool // keep policies leave Last out
}

// Foreign returns the entries that have this device's key, but were made elsewhere and are not accepted.
func (cat *Catalog) Foreign() (map[ident.CID]bool, error) {
	links, err := cat.MadeElsewhere()
	if err != nil {
		return nil, fmt.Errorf("tell which snapshots this machine has made: %w", err)
	}
	foreign := make(map[ident.CID]bool, len(links))
	for _, l := range links {
		foreign[l.CID] = true
	}
	return foreign, nil
}

// Losses returns the open losses of the devices in use, oldest first, as of the last Sync. A device that may not read finds none.
func (cat *Catalog) Losses(ctx context.Context) (all []Loss, err error) {
	if len(cat.Profile.Identities) == 0 {
		return nil, nil
	}
	foreign, err := cat.Foreign()
	if err != nil {
		return nil, err
	}
	for _, lane := range cat.DeviceLanes() {
		if cat.History.Revoked[lane] { // all its snapshots stay
			continue
		}
		for _, links := range cat.bySource(lane) {
			l, open, err := cat.lossIn(ctx, slices.DeleteFunc(links, func(l history.Link) bool { return foreign[l.CID] }))
			if err != nil {
				return nil, err
			} else if open {
				all = append(all, l)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Loss) int {
		return cmp.Or(a.Last.When().Compare(b.Last.When()), cmp.Compare(a.Before, b.Before))
	})
	kept := 0
	for i, l := range all {
		// A policy has a rule of its own for the last snapshot with a path that is empty now.
		if all[i].Kept = l.Last.Open && (l.Emptied || kept < loss.MostKept); all[i].Kept && !l.Emptied {
			kept++
		}
	}
	return all, nil
}

func (cat *Catalog) lossIn(ctx context.Context, links []history.Link) (l Loss, open bool, err error) {
	newest, _, err := cat.lastOf(ctx, links)
	for tried := 1; newest != nil && !newest.Open && tried < mostEmpty; tried++ { // one that cannot be opened hides no loss
		at := slices.IndexFunc(links, func(l history.Link) bool { return l.CID == newest.Link.CID })
		newest, _, err = cat.lastOf(ctx, links[:at])
	}
	if newest == nil || len(newest.Info.Losses) == 0 {
		return l, false, err
	}
	accepted, err := cat.Acceptance(ctx, newest.Link.Entry.Lane, newest.Link.Entry.Source)
	losses := accepted.Open(newest.Info.Losses)
	if err != nil || len(losses) == 0 {
		return l, false, err
	}
	l = Loss{Loss: losses[0], Newest: *newest}
	l.Last, err = cat.versionOf(ctx, links, l.Before)
	return l, err == nil, err
}

// versionOf returns the snapshot with an ID or, if that is deleted, its newest replacement. Without either it is not Open.
func (cat *Catalog) versionOf(ctx context.Context, links []history.Link, original string) (Snapshot, error) {
	live := slices.DeleteFunc(slices.Clone(links), func(l history.Link) bool { return cat.Releases.IsForgotten(l.CID) })
	if i := slices.IndexFunc(live, func(l history.Link) bool { return l.CID.Hex() == original }); i >= 0 {
		live = live[i : i+1]
	}
	for _, l := range slices.Backward(live) {
		snap, err := cat.Open(ctx, l)
		if err != nil {
			return Snapshot{}, err
		}
		if snap.Open && !snap.Info.Partial && snap.Original() == original {
			err = cat.ProveTime(ctx, &snap.Link)
			return snap, err
		}
	}
	return Snapshot{}, nil
}

// LastBackup returns the newest complete backup of a source that was not made elsewhere. It is not Open if there is none.
func (cat *Catalog) LastBackup(ctx context.Context, lane ident.PublicKey, source [16]byte) (Snapshot, error) {
	foreign, err := cat.Foreign()
	if err != nil {
		return Snapshot{}, err
	}
	var links []history.Link
	for _, l := range cat.History.Lanes[lane] {
		if l.IsSnapshot() && l.Entry.Source == source && !foreign[l.CID] {
			links = append(links, l)
		}
	}
	last, _, err := cat.lastOf(ctx, links)
	if last == nil || !last.isBackup() {
		return Snapshot{}, err
	}
	return *last, nil
}

// warnLoss tells that a snapshot, which was taken for being the newest, follows a sudden loss. WarnEmptied tells of emptied paths.
func (cat *Catalog) warnLoss(ctx context.Context, snap Snapshot) {
	if len(snap.Info.Losses) == 0 {
		return
	}
	accepted, _ := cat.Acceptance(ctx, snap.Link.Entry.Lane, snap.Link.Entry.Source) // in doubt it warns
	if open := accepted.Open(snap.Info.Losses); len(open) > 0 && !open[0].Emptied {
		cat.Warn("snapshot %.8s was made after a sudden loss of data; the last one before that is %.8s", snap.ID(), open[0].Before)
	}
}
