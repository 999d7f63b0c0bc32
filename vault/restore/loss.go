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

// Examiner returns what judges the snapshots of the source.
func (s Source) Examiner() catalog.Examiner {
	read := func(ctx context.Context, snap catalog.Snapshot) (catalog.Data, error) {
		return s.Read(ctx, snap, &object.Counters{})
	}
	return catalog.Examiner{Losses: s.Losses, List: s.Snapshots, Read: read}
}

// checkFlaws decides what a snapshot that was taken for being the latest may change in its target. After such a loss, the run
// spares every existing file.
func (r *Run) checkFlaws(ctx context.Context, snap catalog.Snapshot, path, target string) {
	if r.lossChecked[snap.ID()] {
		return
	}
	r.lossChecked[snap.ID()] = true
	o := &r.cfg.Options
	if checkDelete(snap, *o) != nil { // the restore is refused, also with the snapshot's ID
		return
	}
	for _, f := range r.src.Examiner().OpenFlaws(ctx, snap, path, *o) {
		if f.Kind != catalog.AfterLoss {
			r.holdBack(snap, f, path, target)
			continue
		}
		r.out.Losses = append(r.out.Losses, f.Loss)
		r.out.PathBefore = f.PathBefore
		spareExisting(o)
	}
}

func spareExisting(o *restorer.Options) {
	o.Delete, o.KeepOlder = false, true
	if o.Overwrite != restorer.Never {
		o.Overwrite = restorer.IfOutdated
	}
}

// MayFollowLoss reports whether a snapshot that was not named has an open loss in its paths. It reads no tree.
func (s Source) MayFollowLoss(ctx context.Context, hosts catalog.AllHosts) bool {
	return slices.ContainsFunc(hosts.Snapshots(), func(snap catalog.Snapshot) bool {
		isOpenLoss := func(f catalog.Flaw) bool { return f.Kind == catalog.AfterLoss && !f.Loss.Ended }
		return !hosts.IsNamed(snap) && slices.ContainsFunc(s.Examiner().Marked(ctx, snap).Flaws("/", restorer.Options{}), isOpenLoss)
	})
}

// Using returns the hosts with snapshots that the user has named. Each takes the place of the newest of its source, and
// of those that follow a loss before which it is the last. That may be a replaced machine's.
func (s Source) Using(ctx context.Context, hosts catalog.AllHosts, named []catalog.Snapshot) (catalog.AllHosts, error) {
	for _, snap := range named {
		isBefore := func(l catalog.Loss) bool { return l.Last.Open && l.Last.ID() == snap.ID() && l.IsInPaths() }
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
