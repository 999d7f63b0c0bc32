package carry

import (
	"cmp"
	"context"
	"time"

	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// This file holds the rule of which series a copy belongs to.
//
// Each device that copies come from has entry sources of its own, so that members count its series apart, as keep
// policies do. Copies of this machine's snapshots count as its own in the destination, so that backups continue them
// after a move to a new vault. Where the destination has the same host and paths from elsewhere, they count as another
// device's unless Copy.Join is set: times cannot tell a move from two shops' dumps of one name.

// series is what the destination has, or had, as this machine's own under one source.
type series struct {
	copied bool      // some of it comes from the vault that is copied
	other  time.Time // the earliest of the rest; zero for none
}

// findSeries takes the snapshots of the source, and those of the destination by original.
func (c *Copy) findSeries(ctx context.Context, all []catalog.Snapshot, there map[string][]catalog.Snapshot) {
	originals := map[string]bool{}
	for _, snap := range all {
		originals[snap.Original()] = true
	}
	c.series = map[[16]byte]series{}
	for original, versions := range there {
		for _, made := range versions {
			if k := made.Info.Carried; made.Maker() != c.to.Replica.Device() || !made.FromMaker() || k != nil && k.Unfinished {
				continue
			}
			s := c.series[made.Link.Entry.Source]
			switch {
			case originals[original], c.origins[original].vault == c.from, c.origins[c.origins.arrival(ctx, made).Info.CarriedFrom()].vault == c.from:
				s.copied = true
			case s.other.IsZero() || made.When().Before(s.other):
				s.other = made.When()
			}
			c.series[made.Link.Entry.Source] = s
		}
	}
}

// describe returns the description of a snapshot's copy, and the source of its entry.
func (c *Copy) describe(snap catalog.Snapshot) (snapshot.Snapshot, [16]byte) {
	info, source := snap.CarriedAs(snapshot.Copied), c.sourceOf(snap)
	if info.Carried.SameDevice(&snapshot.Carried{}) && !c.mayJoin(snap) {
		info = carriedApart(snap)
	}
	if k := info.Carried; k.Via != "" || !k.Lane.IsZero() && k.Lane != c.to.Replica.Device() {
		source = snapshot.SourceID(c.to.Replica.Profile.Keys, k.Lane.String()+k.Via, []string{string(source[:])})
	}
	return info, source
}

// mayJoin reports whether a snapshot of this machine belongs to its series in the destination: it returns
// to its own vault, or precedes all that has come from elsewhere to continue its series.
func (c *Copy) mayJoin(snap catalog.Snapshot) bool {
	s := c.series[c.sourceOf(snap)]
	return c.Join || c.origins[snap.Original()].vault == c.to || s.other.IsZero() || s.copied && snap.When().Before(s.other)
}

// sourceOf returns the source that a snapshot has as this machine's own in the destination.
func (c *Copy) sourceOf(snap catalog.Snapshot) [16]byte {
	paths := catalog.Texts(snap.Info.Paths)
	if snap.Info.Within {
		paths = []string{snap.ListID()}
	}
	return snapshot.SourceID(c.to.Replica.Profile.Keys, snap.Info.Host, paths)
}

// carriedApart describes a copy that names the device of its original, even if that is this machine.
func carriedApart(snap catalog.Snapshot) snapshot.Snapshot {
	info := snap.CarriedAs(snapshot.Copied)
	info.Carried.Lane = cmp.Or(info.Carried.Lane, snap.Link.Entry.Lane)
	return info
}
