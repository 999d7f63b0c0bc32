package keep

import (
	"fmt"
	"path"
	"slices"
)

// Content answers questions about the paths of one snapshot.
type Content interface {
	// Covers reports whether the backup set out to store the path.
	Covers(path string) bool
	// Has reports whether the path is stored. It is true when in doubt.
	Has(path string) bool
}

// keepLacking keeps, for each path that the newest complete snapshot lacks, the newest one that
// has it. If that lacks a part of the path in turn, the search continues for the part.
func keepLacking(newestFirst []Decision) {
	var wanted []string
	first, unnamed := true, false
	for i := range newestFirst {
		switch d := &newestFirst[i]; {
		case d.Partial:
		case first:
			first, wanted, unnamed = false, d.Lacks, d.LacksMore
		case unnamed && !d.LacksMore:
			wanted, unnamed = d.supply([]string{"/"}), false
		default:
			wanted = d.supply(wanted)
		}
	}
}

// supply keeps the snapshot if it has any of the wanted paths, and returns those still wanted. A
// path that did not exist then is given up, so files that were never readable keep nothing.
func (d *Decision) supply(wanted []string) (rest []string) {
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
	return slices.Compact(rest)
}

// inAny reports whether a path or a folder above it is in the set.
func inAny(set map[string]bool, at string) bool {
	for !set[at] && at != path.Dir(at) {
		at = path.Dir(at)
	}
	return set[at]
}
