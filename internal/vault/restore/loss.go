package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/snapshot"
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
	losses := r.src.Losses(ctx, snap)
	i := slices.IndexFunc(losses, func(l catalog.Loss) bool { return r.touches(ctx, l, path) })
	if i < 0 {
		return
	}
	r.out.Losses = append(r.out.Losses, losses[i])
	o.Delete, o.KeepOlder = false, true
	if o.Overwrite != snapshot.Never {
		o.Overwrite = snapshot.IfOutdated
	}
}

// touches reports true in doubt.
func (r *Run) touches(ctx context.Context, l catalog.Loss, path string) bool {
	o := r.cfg.Options
	if !l.MayTouch(path, o) {
		return false
	}
	if l.IsWhollyIn(path, o) || !l.Last.Open {
		return true
	}
	var trees [2]snapshot.Rooted
	for i, snap := range []catalog.Snapshot{l.Last, l.Newest} {
		data, err := r.src.Read(ctx, snap, &object.Counters{})
		if err != nil {
			return true
		}
		defer data.Close()
		trees[i] = snapshot.Rooted{Source: data, Root: snap.Info.Root}
	}
	return l.Touches(ctx, trees[0], trees[1], path, o)
}

// Using returns the hosts with snapshots that the user has named. Each takes the place of the newest of its source, and
// of those that follow a loss before which it is the last. That may be a replaced machine's.
func (s Source) Using(ctx context.Context, hosts catalog.AllHosts, named []catalog.Snapshot) (catalog.AllHosts, error) {
	for _, snap := range named {
		isBefore := func(l catalog.Loss) bool { return l.Last.Open && l.Last.ID() == snap.ID() }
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
