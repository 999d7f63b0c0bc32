package restore

import (
	"context"
	"os"
	"slices"

	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// This file holds which snapshots count as earlier ones when a restore asks whether a file is saved.

// pastOf returns the same Past for all passes over a snapshot. It is nil if the Source knows none.
func (r *Run) pastOf(snap catalog.Snapshot) *restorer.Past {
	if snap.Bucket != "" {
		return r.src.BucketPast
	}
	if r.src.Snapshots == nil {
		return nil
	}
	if r.pasts[snap.Link.CID] == nil {
		r.pasts[snap.Link.CID] = restorer.PastOfSnapshots(func(ctx context.Context) (all []restorer.Earlier) {
			for _, s := range earlierThan(snap, r.src.Snapshots(ctx)) {
				all = append(all, r.src.asEarlier(s))
			}
			return all
		})
	}
	return r.pasts[snap.Link.CID]
}

// madeHere reports whether a snapshot is of this machine. Its name counts too, since its home may be lost or new.
func (s Source) madeHere(snap catalog.Snapshot) bool {
	if snap.Bucket != "" {
		return false
	}
	host, err := os.Hostname()
	isThisHost := err == nil && snap.Info.Host == host
	return isThisHost || snap.Maker() == s.Device
}

// WouldReplace reports whether a plain restore of one file of a snapshot would lose nothing of an existing file.
func (s Source) WouldReplace(ctx context.Context, snap catalog.Snapshot, data snapshot.Source, path, file string) bool {
	sum, err := New(s, Config{}).Write(ctx, Pass{Data: data, Snapshot: snap, Path: path, Options: restorer.Options{Target: file, DryRun: true}})
	return err == nil && sum.Kept == 0 && sum.Failed == 0 && sum.Files+sum.Skipped > 0
}

func (s Source) asEarlier(snap catalog.Snapshot) restorer.Earlier {
	open := func(ctx context.Context) (restorer.State, error) {
		data, err := s.Read(ctx, snap, &object.Counters{})
		if err != nil {
			return restorer.State{}, err
		}
		return restorer.State{Source: data, Root: snap.Info.Root, Close: data.Close}, nil
	}
	return restorer.Earlier{Ended: snap.Info.Span().To.Time(), MayHold: snap.MayHold, Open: open}
}

// earlierThan returns, oldest first, the snapshots before one that share a path with it. Those of other machines
// would crowd the search, so they count only until its own machine's first backup: it may have replaced them.
//
// SPEC: It looks at the snapshots of the same device or host, and at those from before their first backup.
func earlierThan(snap catalog.Snapshot, all []catalog.Snapshot) (earlier []catalog.Snapshot) {
	isSelf := func(s catalog.Snapshot) bool { return s.Link.CID == snap.Link.CID }
	all = catalog.InOrder(append(slices.DeleteFunc(all, isSelf), snap))
	hasBegun := false
	for _, s := range all[:slices.IndexFunc(all, isSelf)] {
		if !s.Open || s.Info.Partial || !sharePath(s, snap) {
			continue
		}
		isSameMachine := s.Maker() == snap.Maker() || s.Info.Host == snap.Info.Host
		if isSameMachine || !hasBegun {
			earlier = append(earlier, s)
		}
		hasBegun = hasBegun || isSameMachine
	}
	return earlier
}

func sharePath(a, b catalog.Snapshot) bool {
	return slices.ContainsFunc(b.Info.Paths, func(path []byte) bool { return a.MayHold(snapshot.PathIn(string(path))) })
}
