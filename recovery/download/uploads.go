package download

import (
	"context"
	"fmt"
	"slices"
	"time"

	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file tells what has reached the copy when. The times are the provider's, so the vault's keys cannot forge them.

const (
	pause     = time.Minute // without an upload, that ends a period
	mostApart = 30          // periods that are shown apart; earlier ones are joined by day
)

// Upload is what has reached the copy in one period.
type Upload struct {
	First, Last time.Time
	Bytes       int64 // of the first versions
	Entries     int   // snapshots, commits of buckets, holds and changes of devices
	Deletions   int   // releases
	Charters    int
	// Markers and Overwrites are delete markers, and versions that differ from the first of their names. A run makes an
	// overwrite only to replace a damaged object, and never a marker.
	Markers, Overwrites int
}

func (u *Upload) add(other Upload) {
	if u.First.IsZero() || other.First.Before(u.First) {
		u.First = other.First
	}
	if other.Last.After(u.Last) {
		u.Last = other.Last
	}
	u.Bytes += other.Bytes
	u.Entries += other.Entries
	u.Deletions += other.Deletions
	u.Charters += other.Charters
	u.Markers += other.Markers
	u.Overwrites += other.Overwrites
}

// markTwins finds the versions that a repeated upload has left. They only decide a warning, so one that the provider
// does not hand out counts as an overwrite, and ends no recovery.
func (c *Copy) markTwins(ctx context.Context) error {
	twins := remote.Twins{Store: c.cfg.Store}
	for object, versions := range c.of(c.Vault).versions {
		for i := 1; i < len(versions); i++ {
			name := object.Name(c.Vault)
			same, err := twins.Are(ctx, versions[0].named(name), versions[i].named(name))
			if isOfCopy(err) { // a refusal of the key meets the next download too
				return fmt.Errorf("download from the copy: %w", err)
			}
			versions[i].twin = same
		}
	}
	return nil
}

// each yields an Upload for every version and delete marker, in no order.
func (s *stored) each(f func(Upload)) {
	for _, at := range s.markers {
		f(Upload{First: time.Unix(0, at), Last: time.Unix(0, at), Markers: 1})
	}
	for object, versions := range s.versions {
		for i, v := range versions {
			u := Upload{First: v.time(), Last: v.time(), Bytes: v.size}
			switch {
			case v.twin:
				u.Bytes = 0
			case i > 0:
				u.Bytes, u.Overwrites = 0, 1
			case object.Spare:
			case object.Kind == layout.Entry:
				u.Entries = 1
			case object.Kind == layout.Release:
				u.Deletions = 1
			case object.Kind == layout.Charter:
				u.Charters = 1
			}
			f(u)
		}
	}
}

// Total returns the sum of all uploads, and that of the delete markers and overwrites alone.
func (c *Copy) Total() (all, ignored Upload) {
	c.of(c.Vault).each(func(u Upload) {
		if all.add(u); u.Markers+u.Overwrites > 0 {
			ignored.add(u)
		}
	})
	return all, ignored
}

// Uploads returns the periods in which something has reached the copy, oldest first.
func (c *Copy) Uploads() []Upload {
	bySecond := map[int64]Upload{}
	c.of(c.Vault).each(func(u Upload) {
		sum := bySecond[u.First.Unix()]
		sum.add(u)
		bySecond[u.First.Unix()] = sum
	})
	var all []Upload
	for _, u := range bySecond {
		all = append(all, u)
	}
	slices.SortFunc(all, func(a, b Upload) int { return a.First.Compare(b.First) })
	all = join(all, func(a, b Upload) bool { return b.First.Sub(a.Last) < pause })
	early := max(0, len(all)-mostApart)
	sameDay := func(a, b Upload) bool { return a.Last.Format(time.DateOnly) == b.Last.Format(time.DateOnly) }
	return append(join(all[:early], sameDay), all[early:]...)
}

// join adds each Upload to the one before it if they belong together.
func join(all []Upload, together func(before, next Upload) bool) (joined []Upload) {
	for _, u := range all {
		if n := len(joined); n > 0 && together(joined[n-1], u) {
			joined[n-1].add(u)
		} else {
			joined = append(joined, u)
		}
	}
	return joined
}
