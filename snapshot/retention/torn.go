package retention

import (
	"fmt"
	"slices"
)

// keepSound keeps, for each database whose tear has failed the newest complete backup, the newest snapshot that has a
// sound copy. A database that was not there then is given up.
//
// SPEC: Keep rules spare the last snapshot with a sound copy.
func keepSound(newestFirst []Decision) {
	newest := slices.IndexFunc(newestFirst, func(d Decision) bool { return !d.Partial })
	if newest < 0 {
		return
	}
	for _, path := range newestFirst[newest].TornFailed {
		for i := newest + 1; i < len(newestFirst); i++ {
			d := &newestFirst[i]
			if d.Partial || !d.couldHaveSound(path) {
				continue
			}
			if d.Content.Has(path) {
				d.keepAsSound(path, newestFirst[newest])
			}
			break
		}
	}
}

// couldHaveSound reports whether the backup has read a database without a doubt, if that was there.
func (d *Decision) couldHaveSound(path string) bool {
	lacks := map[string]bool{}
	for _, p := range d.Lacks {
		lacks[p] = true
	}
	return !slices.Contains(d.Torn, path) && !inAny(lacks, path) && d.Content.Covers(path)
}

func (d *Decision) keepAsSound(path string, newest Decision) {
	if !d.Stays() {
		d.because(fmt.Sprintf("the newest with a sound copy of %q", path))
	}
	if newest.Time.Sub(d.Time) >= lastingLack {
		d.Term.Endless = true
	}
}
