package restore

import (
	"context"
	"slices"

	"holdfast/vault/catalog"
)

// SetBack is a source whose newest snapshot was made after a loss on its machine, and is not restored.
type SetBack struct {
	Newest  catalog.Snapshot
	To      catalog.Snapshot // is restored in its place; not Open if the source has no earlier snapshot
	IsNamed bool             // the user has named To
}

// SetBack returns the chosen hosts without what their machines have stored after a loss, if the user has named the last
// snapshot before it. An intruder who has destroyed files may also have forged a dump. A named snapshot always stays.
//
// SPEC: Naming the last snapshot before a loss also leaves out that machine's snapshots that follow the one that showed the loss.
func (s Source) SetBack(ctx context.Context, newest, chosen catalog.AllHosts) (catalog.AllHosts, []SetBack) {
	var losses []catalog.Loss
	var done []SetBack
	for _, snap := range newest.Snapshots() {
		isRestored := slices.ContainsFunc(chosen.Snapshots(), func(c catalog.Snapshot) bool { return c.ID() == snap.ID() })
		if isRestored {
			continue
		}
		undone := slices.DeleteFunc(s.Losses(ctx, snap), func(l catalog.Loss) bool { return !l.Last.Open || !chosen.IsNamed(l.Last) })
		if len(undone) > 0 {
			losses = append(losses, undone...)
			done = append(done, SetBack{Newest: snap, To: undone[0].Last, IsNamed: true})
		}
	}
	if len(losses) == 0 {
		return chosen, nil
	}

	all := catalog.InOrder(s.Snapshots(ctx))
	isLater := laterThanLosses(all, losses)
	for _, snap := range chosen.Snapshots() {
		if chosen.IsNamed(snap) || !isLater[snap.ID()] {
			continue
		}
		back := SetBack{Newest: snap}
		for _, earlier := range all {
			isComplete := earlier.Open && !earlier.Info.Partial
			if isComplete && !isLater[earlier.ID()] && earlier.SameSource(snap) {
				back.To = earlier
			}
		}
		isIt := func(other catalog.Snapshot) bool { return other.ID() == snap.ID() }
		if back.To.Open {
			chosen = chosen.Replacing(back.To, isIt)
		} else {
			chosen = chosen.Without(isIt)
		}
		done = append(done, back)
	}
	return chosen, done
}

// laterThanLosses returns the IDs of the snapshots that follow, on its machine, the first that lists one of some losses.
// If none does any more, the last before the loss takes its place. All are in order.
func laterThanLosses(all []catalog.Snapshot, losses []catalog.Loss) map[string]bool {
	isLater := map[string]bool{}
	for _, l := range losses {
		first := slices.IndexFunc(all, func(s catalog.Snapshot) bool { return slices.ContainsFunc(s.Info.Losses, l.IsAt) })
		if first < 0 {
			first = slices.IndexFunc(all, func(s catalog.Snapshot) bool { return s.ID() == l.Last.ID() })
		}
		if first < 0 {
			continue
		}
		for _, s := range all[first+1:] {
			if s.Maker() == all[first].Maker() { // the intruder can claim any host name
				isLater[s.ID()] = true
			}
		}
	}
	return isLater
}
