package retention

import (
	"fmt"
	"path"
	"slices"
	"time"

	"holdfast/snapshot"
)

// Content answers questions about the paths of one snapshot.
type Content interface {
	// Covers reports whether the backup set out to store the path.
	Covers(path string) bool
	// Has reports whether the path is stored. It is true when in doubt.
	Has(path string) bool
}

// lastingLack is after how long a last copy is held. A file that was unreadable for one night holds nothing.
const lastingLack = 7 * 24 * time.Hour

// keepLacking keeps, for each path that the newest complete snapshot lacks, the newest one that
// has it. If that lacks a part of the path in turn, the search continues for the part.
//
// Where a snapshot lacks more paths than it names, any older one that lacks fewer may hold a last
// copy: these stay, back to one that names all it lacks. Without a count, any may lack fewer.
//
// The last checkpoint of an unfinished backup stays if it has a wanted path. It may have only a part
// of it, so the search continues.
func keepLacking(newestFirst []Decision) {
	var wanted []string
	var unnamed *Decision // the snapshot whose unnamed paths are still wanted
	var newer []string    // the paths of the last complete snapshot that was looked at
	first := true
	for i := range newestFirst {
		d := &newestFirst[i]
		if d.Partial {
			if i > 0 && (d.Began.IsZero() || !d.Began.Equal(newestFirst[i-1].Began)) {
				d.supplyPart(wanted, unnamed != nil)
			}
			continue
		}
		if unnamed != nil && (!d.LacksMore || unnamed.Uncounted || d.Unread < unnamed.Unread) {
			wanted, unnamed = append([]string{"/"}, wanted...), nil
		}
		needed := first
		switch {
		case first:
			first, wanted = false, d.Lacks
		case len(wanted) > 0 && respelled(d.Paths, newer):
			wanted, needed = slices.Concat(wanted, d.Lacks), true
			if !d.Stays() {
				d.because("it may have what newer ones lack, in another spelling")
			}
		default:
			wanted, needed = d.supply(wanted)
			d.Term.Endless = d.Term.Endless || needed && newestFirst[0].Time.Sub(d.Time) >= lastingLack
		}
		newer = d.Paths
		if needed && d.LacksMore {
			unnamed = d // it lacks no fewer than the one it replaces
		}
	}
}

// respelled reports whether two snapshots spell the same Windows paths differently. What one lacks cannot
// be looked up in the other.
func respelled(a, b []string) bool {
	return !slices.Equal(sorted(a), sorted(b)) && slices.Equal(snapshot.FoldPaths(a), snapshot.FoldPaths(b))
}

// supply keeps the snapshot if it has any of the wanted paths, and returns those still wanted. A
// path that did not exist then is given up, so files that were never readable keep nothing.
func (d *Decision) supply(wanted []string) (rest []string, supplied bool) {
	lacks, has := map[string]bool{}, map[string]bool{}
	for _, p := range d.Lacks {
		lacks[p] = true
	}
	for _, p := range wanted {
		switch {
		case inAny(lacks, p) || p != "/" && !d.Content.Covers(p):
			rest = append(rest, p)
		case d.Content.Has(p):
			has[p] = true
			if !d.Stays() {
				d.because(fmt.Sprintf("the newest that has %q", p))
			}
		case d.LacksMore:
			rest = append(rest, p)
		}
	}
	for _, p := range d.Lacks {
		if inAny(has, p) {
			rest = append(rest, p)
		}
	}
	slices.Sort(rest)
	return slices.Compact(rest), len(has) > 0
}

// supplyPart keeps a checkpoint if it has any of the wanted paths, or may have unnamed ones.
func (d *Decision) supplyPart(wanted []string, unnamed bool) {
	if unnamed {
		wanted = []string{"/"}
	}
	d.supply(wanted)
}

// inAny reports whether a path or a folder above it is in the set.
func inAny(set map[string]bool, at string) bool {
	for !set[at] && at != path.Dir(at) {
		at = path.Dir(at)
	}
	return set[at]
}
