package catalog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/snapshot"
	"holdfast/snapshot/loss"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which sudden losses of backups are open. Each backup repeats those of its source, so only
// the newest is opened.

// Loss is a loss of a source.
type Loss struct {
	snapshot.Loss
	Newest Snapshot // of the source
	// Last is the snapshot before the loss, or its replacement. It is not Open if it was deleted.
	Last Snapshot
	Kept bool // keep policies leave Last out
	// Elsewhere is the snapshot of another source that lists the loss, if Newest does not. See Examiner.Losses.
	Elsewhere *Snapshot
	// Ended says that the loss only marks Newest, which was made while it was open. Only Examiner.Losses returns such losses.
	Ended bool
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

// Losses returns the open losses, oldest first, as of the last Sync.
// A device that may not read finds none.
func (cat *Catalog) Losses(ctx context.Context) ([]Loss, error) {
	all, err := cat.listLosses(ctx, func(s snapshot.Snapshot) []snapshot.Loss { return s.Losses })
	if err == nil {
		all, err = cat.withoutRegained(ctx, all)
	}
	// A policy has a rule of its own for the last snapshot with a path that is empty now, and leaves all of a revoked device.
	staysAnyway := func(l Loss) bool { return l.Emptied || cat.isRevoked(l.Last) }
	ranked := slices.DeleteFunc(slices.Clone(all), func(l Loss) bool { return !l.Last.Open || staysAnyway(l) })
	kept := loss.ChooseKept(ranked, func(l Loss) string { return l.Before }, func(l Loss) int64 { return l.Change.Size() })
	for i, l := range all {
		stays := l.Last.Open && staysAnyway(l)
		all[i].Kept = stays || kept[l.Before]
	}
	return all, err
}

// ReturnedLosses is Losses for those whose files have come back of late. They get the places that open ones leave.
func (cat *Catalog) ReturnedLosses(ctx context.Context) ([]Loss, error) {
	all, err := cat.listLosses(ctx, func(s snapshot.Snapshot) []snapshot.Loss { return s.Returned })
	now := cat.Council().Now().UnixMilli()
	all = slices.DeleteFunc(all, func(l Loss) bool { return !loss.IsRecentReturn(l.Back, now) || cat.isRevoked(l.Newest) })
	if len(all) == 0 {
		return nil, err
	}
	open, err := cat.Losses(ctx)
	kept := map[string]bool{}
	for _, l := range open {
		if l.Kept && !l.Emptied {
			kept[l.Before] = true
		}
	}
	for i, l := range slices.Backward(all) {
		if l.Last.Open && !l.Emptied && len(kept) < loss.MostKept {
			kept[l.Before] = true
		}
		all[i].Kept = kept[l.Before]
	}
	return all, err
}

// FirstWithLoss returns the oldest snapshot of a source that is left and lists a loss.
func (cat *Catalog) FirstWithLoss(ctx context.Context, lane ident.PublicKey, source [16]byte, lost snapshot.Loss) (Snapshot, error) {
	live, err := cat.ownLinks(lane, source)
	if err != nil {
		return Snapshot{}, err
	}
	before := slices.IndexFunc(live, func(l history.Link) bool { return l.CID.Hex() == lost.Before })
	for _, l := range live[before+1:] {
		snap, err := cat.Open(ctx, l)
		if err != nil || slices.ContainsFunc(snap.Info.Losses, lost.Is) {
			return snap, err
		}
	}
	return Snapshot{}, ErrNoSnapshot
}

// listLosses returns the losses that the newest snapshots list in some field, unless they were accepted.
func (cat *Catalog) listLosses(ctx context.Context, field func(snapshot.Snapshot) []snapshot.Loss) (all []Loss, err error) {
	if len(cat.Profile.Identities) == 0 {
		return nil, nil
	}
	foreign, err := cat.Foreign()
	if err != nil {
		return nil, err
	}
	for _, lane := range cat.DeviceLanes() {
		for _, links := range cat.bySource(lane) {
			some, err := cat.lossesIn(ctx, slices.DeleteFunc(links, func(l history.Link) bool { return foreign[l.CID] }), field)
			if err != nil {
				return nil, err
			}
			isInherited := false
			if len(some) > 0 && cat.History.Revoked[lane] {
				isInherited, err = cat.hasHeir(ctx, some[0].Newest)
			}
			if err != nil {
				return nil, err
			}
			if !isInherited {
				all = append(all, some...)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Loss) int {
		return cmp.Or(a.Last.When().Compare(b.Last.When()), cmp.Compare(a.Before, b.Before))
	})
	return all, nil
}

func (cat *Catalog) lossesIn(ctx context.Context, links []history.Link, field func(snapshot.Snapshot) []snapshot.Loss) (all []Loss, err error) {
	newest, _, err := cat.lastOf(ctx, links)
	for tried := 1; newest != nil && !newest.Open && tried < mostEmpty; tried++ { // one that cannot be opened hides no loss
		at := slices.IndexFunc(links, func(l history.Link) bool { return l.CID == newest.Link.CID })
		newest, _, err = cat.lastOf(ctx, links[:at])
	}
	if newest == nil || len(field(newest.Info)) == 0 {
		return nil, err
	}
	e := newest.Link.Entry
	accepted, err := cat.Acceptance(ctx, e.Lane, e.Source)
	if err != nil {
		return nil, err
	}
	for _, l := range accepted.Open(field(newest.Info)) {
		last, err := cat.VersionOf(ctx, e.Lane, e.Source, l.Before)
		if err != nil {
			return nil, err
		}
		all = append(all, Loss{Loss: l, Newest: *newest, Last: last})
	}
	return all, nil
}

// VersionOf returns the snapshot with an ID or, if that is deleted, its newest replacement. Without either it is not Open.
// An ID of this vault may be of another source, as a Predecessor is. For any other ID the source is searched first, and
// then the device's other sources: a move keeps the copies of a replaced machine's snapshots apart.
func (cat *Catalog) VersionOf(ctx context.Context, lane ident.PublicKey, source [16]byte, original string) (Snapshot, error) {
	for _, other := range cat.DeviceLanes() {
		if i := slices.IndexFunc(cat.History.Lanes[other], func(l history.Link) bool { return l.CID.Hex() == original }); i >= 0 {
			return cat.versionIn(ctx, other, cat.History.Lanes[other][i].Entry.Source, original)
		}
	}
	sources := [][16]byte{source}
	for _, links := range cat.bySource(lane) {
		if other := links[0].Entry.Source; other != source {
			sources = append(sources, other)
		}
	}
	for _, one := range sources {
		if snap, err := cat.versionIn(ctx, lane, one, original); err != nil || snap.Open {
			return snap, err
		}
	}
	return Snapshot{}, nil
}

func (cat *Catalog) versionIn(ctx context.Context, lane ident.PublicKey, source [16]byte, original string) (Snapshot, error) {
	named := func(l history.Link) bool { return l.CID.Hex() == original }
	live, err := cat.ownLinks(lane, source)
	if err != nil {
		return Snapshot{}, err
	}
	if i := slices.IndexFunc(live, named); i >= 0 {
		live = live[i : i+1]
	}
	for _, l := range slices.Backward(live) {
		snap, err := cat.Open(ctx, l)
		if err != nil {
			return Snapshot{}, err
		}
		isVersion := named(l) || snap.Original() == original || snap.Info.CarriedFrom() == original
		if snap.Open && !snap.Info.Partial && isVersion {
			err = cat.ProveTime(ctx, &snap.Link)
			return snap, err
		}
	}
	return Snapshot{}, nil
}

// ownLinks returns the snapshots of a source that are not deleted, nor made elsewhere.
func (cat *Catalog) ownLinks(lane ident.PublicKey, source [16]byte) (links []history.Link, err error) {
	foreign, err := cat.Foreign()
	for _, l := range cat.History.Lanes[lane] {
		if l.Entry.Source == source && l.IsSnapshot() && !foreign[l.CID] && !cat.Releases.IsForgotten(l.CID) {
			links = append(links, l)
		}
	}
	return links, err
}

// LastBackup returns the newest complete backup of a source that was not made elsewhere. It is not Open if there is none.
func (cat *Catalog) LastBackup(ctx context.Context, lane ident.PublicKey, source [16]byte) (Snapshot, error) {
	links, err := cat.ownLinks(lane, source)
	if err != nil {
		return Snapshot{}, err
	}
	last, _, err := cat.lastOf(ctx, links)
	if last == nil || !last.isBackup() {
		return Snapshot{}, err
	}
	return *last, nil
}
