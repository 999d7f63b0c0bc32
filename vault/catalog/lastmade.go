package catalog

import (
	"context"
	"slices"

	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// This file holds the rule of which entries of a source count as its backups: carrying is none.

// mostEmpty bounds how many empty snapshots are looked through for a full one.
const mostEmpty = 64

// lastOf returns the newest complete snapshot of a source, and the newest that is not emptied; nil for none.
func (cat *Catalog) lastOf(ctx context.Context, links []history.Link) (last, full *Snapshot, err error) {
	looked, passed := 0, 0
	var before *opened
	for _, l := range slices.Backward(links) {
		if cat.Releases.IsForgotten(l.CID) {
			continue
		}
		passed++
		if passed == manyToOpen { // after a copy or a rewrite, all of them have to be opened
			before = cat.loadOpened(l.Entry.Lane)
		}
		snap, err := cat.open(ctx, l, before)
		if err != nil {
			return nil, nil, err
		}
		partial := snap.Info.Partial
		if !snap.Open {
			if partial, err = segments.IsPartial(ctx, cat.Replica, l); err != nil && endsList(ctx, err) {
				return nil, nil, err
			}
		}
		if partial || snap.Info.Object.Defined() {
			continue
		}
		empty, carried := len(snap.Info.Emptied) > 0, snap.Info.Carried != nil
		if looked == 0 || !empty {
			if err := cat.ProveTime(ctx, &snap.Link); err != nil {
				return nil, nil, err
			}
			last = laterBackup(last, snap)
		}
		if !empty {
			full = laterBackup(full, snap)
		}
		if carried {
			continue
		}
		if looked++; !empty || looked == mostEmpty {
			break
		}
	}
	return last, full, nil
}

// isBackup reports whether a snapshot is, or replaces, a backup by its lane's device.
func (s Snapshot) isBackup() bool {
	c := s.Info.Carried
	return c == nil || c.Lane.IsZero() && c.Height > 0
}

// laterBackup prefers a backup to what has come from elsewhere, and then the newer one. A may be nil.
func laterBackup(a *Snapshot, b Snapshot) *Snapshot {
	switch {
	case a == nil || b.isBackup() && !a.isBackup():
		return &b
	case a.isBackup() && !b.isBackup():
		return a
	}
	both := InOrder(Preferred([]Snapshot{*a, b}))
	return &both[len(both)-1]
}

// withoutCarried leaves the carried entries out of a source's rhythm. It opens the newest few, and all in the
// rhythm's window only if one of these is carried. Of a closed entry only the body tells, which does not
// distinguish it from a checkpoint.
func (cat *Catalog) withoutCarried(ctx context.Context, links []history.Link) []history.Link {
	var made []history.Link
	i, met := len(links)-1, false
	for ; i >= 0 && (len(made) <= rhythmMany || met && about(made[0]).Sub(about(links[i])) < rhythmWindow); i-- {
		snap, err := cat.Open(ctx, links[i])
		skip := snap.Info.Carried != nil
		if met = met || skip; err == nil && !snap.Open {
			skip, err = segments.IsPartial(ctx, cat.Replica, links[i])
		}
		if err != nil {
			break
		}
		if !skip {
			made = append(made, links[i])
		}
	}
	slices.Reverse(made)
	return slices.Concat(links[:i+1], made)
}

// withoutContinued leaves out what has only come from elsewhere, if a device has backed it up since.
func withoutContinued(all []Source) []Source {
	return slices.DeleteFunc(slices.Clone(all), func(old Source) bool {
		return old.carried && slices.ContainsFunc(all, func(s Source) bool {
			return !s.carried && s.Host == old.Host && !s.Last.Before(old.Last) && slices.Equal(s.folded(), old.folded())
		})
	})
}
