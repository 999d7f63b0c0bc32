package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
)

// This file holds the rule for a snapshot that was taken for being the latest, and follows a sudden loss. Only the user
// knows whether the loss was intended, so the restore neither spreads it nor takes an older snapshot in its place.
//
// SPEC: If `latest` is a snapshot after an open loss that touches what is restored, no existing file is replaced or deleted.

// ErrNoSource says that a snapshot which was named for a restore of all hosts can take the place of none of them.
var ErrNoSource = errors.New("it belongs to none of the sources that are restored")

// checkLoss makes the run spare every existing file if such a loss comes with a snapshot.
func (r *Run) checkLoss(ctx context.Context, snap catalog.Snapshot, path string) {
	if r.src.Losses == nil || r.lossChecked[snap.ID()] {
		return
	}
	r.lossChecked[snap.ID()] = true
	o := &r.cfg.Options
	if checkDelete(snap, *o) != nil { // the restore is refused, also with the snapshot's ID
		return
	}
	for _, l := range r.src.Losses(ctx, snap) {
		if site, found := r.siteTouched(ctx, l, path); found {
			r.out.Losses = append(r.out.Losses, l)
			r.out.PathBefore = site.formerPathOf(path, l)
			spareExisting(o)
			return
		}
	}
}

func spareExisting(o *restorer.Options) {
	o.Delete, o.KeepOlder = false, true
	if o.Overwrite != restorer.Never {
		o.Overwrite = restorer.IfOutdated
	}
}

// siteTouched finds a place in which a loss has taken something that the restore wants. In doubt it has.
func (r *Run) siteTouched(ctx context.Context, l catalog.Loss, path string) (lossSite, bool) {
	sites := slices.DeleteFunc(sitesOf(l, path), func(s lossSite) bool { return !r.cfg.Options.MayWant(s.rel) })
	if len(sites) > 0 && l.Elsewhere != nil { // what has changed only since is ordinary work
		sites = r.lostBy(ctx, l, *l.Elsewhere, sites)
	}
	if len(sites) > 0 { // the files may be back
		sites = r.lostBy(ctx, l, l.Newest, sites)
	}
	if len(sites) == 0 {
		return lossSite{}, false
	}
	return sites[0], true
}

// lostBy returns the sites in which a snapshot lacks something from before a loss; all of them in doubt.
func (r *Run) lostBy(ctx context.Context, l catalog.Loss, later catalog.Snapshot, sites []lossSite) []lossSite {
	if !l.Last.Open {
		return sites
	}
	var data [2]catalog.Data
	for i, snap := range []catalog.Snapshot{l.Last, later} {
		var err error
		if data[i], err = r.src.Read(ctx, snap, &object.Counters{}); err != nil {
			return sites
		}
		defer data[i].Close()
	}
	return slices.DeleteFunc(sites, func(s lossSite) bool {
		before := restorer.Rooted{Source: data[0], Root: l.Last.Info.Root, Path: s.pathIn(l.Last)}
		after := restorer.Rooted{Source: data[1], Root: later.Info.Root, Path: s.pathIn(later)}
		return !r.cfg.Options.HasLost(ctx, before, after, s.rel)
	})
}

// MayFollowLoss reports whether a snapshot that was not named has an open loss in its paths. It reads no tree.
func (s Source) MayFollowLoss(ctx context.Context, hosts catalog.AllHosts) bool {
	return s.Losses != nil && slices.ContainsFunc(hosts.Snapshots(), func(snap catalog.Snapshot) bool {
		return !hosts.IsNamed(snap) && slices.ContainsFunc(s.Losses(ctx, snap), hasSite)
	})
}

func hasSite(l catalog.Loss) bool { return len(sitesOf(l, "/")) > 0 }

// Using returns the hosts with snapshots that the user has named. Each takes the place of the newest of its source, and
// of those that follow a loss before which it is the last. That may be a replaced machine's.
func (s Source) Using(ctx context.Context, hosts catalog.AllHosts, named []catalog.Snapshot) (catalog.AllHosts, error) {
	for _, snap := range named {
		isBefore := func(l catalog.Loss) bool { return l.Last.Open && l.Last.ID() == snap.ID() && hasSite(l) }
		var found bool
		hosts, found = hosts.Using(snap, func(newest catalog.Snapshot) bool {
			return snap.SameSource(newest) || slices.ContainsFunc(s.Losses(ctx, newest), isBefore)
		})
		if !found {
			return hosts, fmt.Errorf("snapshot %.8s: %w", snap.ID(), ErrNoSource)
		}
	}
	return hosts, nil
}
