package vault

import (
	"context"
	"path/filepath"

	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
)

// maxRelated is how many other sources are looked at, and maxCompared how many of them a backup is
// compared with.
const (
	maxRelated  = 16
	maxCompared = 3
)

// related returns the newest snapshots of other sources of this host that hold some of what was
// given, newest first, to compare with where there is no complete one of the same source: a list
// names other files each night, or a job is given one more folder. What cannot be opened now is
// not compared with.
func (c *commit) related(ctx context.Context) []catalog.Snapshot {
	shares := sharesWith(c.given)
	seen := map[[16]byte]bool{c.source(): true}
	links := c.History.Lanes[c.Device()]
	var out []catalog.Snapshot
	for i := len(links) - 1; i >= 0 && len(seen) <= maxRelated && len(out) < maxCompared; i-- {
		l := links[i]
		if !l.MayBeBackup() || seen[l.Entry.Source] || c.Releases.IsForgotten(l.CID) || c.IsForeign(l.CID) {
			continue
		}
		snap, err := c.Catalog.Open(ctx, l)
		if err != nil {
			break
		}
		if snap.Info.Carried != nil {
			continue
		}
		seen[l.Entry.Source] = true
		if snap.Open && snap.Info.Host == c.common.Host && !snap.Info.Object.Defined() && shares(snap.Info) {
			out = append(out, snap)
		}
	}
	return out
}

// sharesWith returns a function that reports whether one of a snapshot's paths is one of the given
// ones, or one lies in the other.
func sharesWith(given []string) func(snapshot.Snapshot) bool {
	is, above := map[string]bool{}, map[string]bool{}
	for _, p := range given {
		is[p] = true
		for up := filepath.Dir(p); !above[up]; up = filepath.Dir(up) {
			above[up] = true
		}
	}
	return func(snap snapshot.Snapshot) bool {
		for _, p := range catalog.Texts(snap.Paths) {
			if above[p] {
				return true
			}
			for at, below := p, ""; at != below; at, below = filepath.Dir(at), at {
				if is[at] {
					return true
				}
			}
		}
		return false
	}
}
