package carry

import (
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// This machine's snapshots of one host and paths form one series in the destination, whichever vault they
// come from. That suits a move to a new vault, but not two shops whose dumps have the same name.

// findMixed notes the destination's sources whose last copy of this machine's snapshots is from a third vault.
func (c *Copy) findMixed(there map[string][]catalog.Snapshot) {
	last := map[[16]byte]catalog.Snapshot{}
	for _, versions := range there {
		for _, made := range versions {
			if e := made.Link.Entry; isOwnCopy(made.Info) && e.Height > last[e.Source].Link.Entry.Height {
				last[e.Source] = made
			}
		}
	}
	c.mixed = map[[16]byte]bool{}
	for source, made := range last {
		c.mixed[source] = c.origins[made.Info.CarriedFrom()].vault == nil && c.origins[made.Original()].vault != c.from
	}
}

func isOwnCopy(info snapshot.Snapshot) bool {
	return info.CarriedFrom() != "" && info.Carried.Why == snapshot.Copied && info.Carried.SameDevice(&snapshot.Carried{})
}

// warnMixed tells of the first new copy in each such source.
func (c *Copy) warnMixed(r vault.Result) {
	if source := r.Final.Link.Entry.Source; c.mixed[source] && isOwnCopy(r.Snapshot) {
		delete(c.mixed, source)
		c.to.Warn("copy %.8s has the same host and paths as copies from a third vault, so latest and keep rules treat them as one series; "+
			"if their data differs, back up with different --host names, and forget the existing copies only by ID", r.ID())
	}
}
