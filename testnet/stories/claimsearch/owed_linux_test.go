//go:build slow

package claimsearch

import (
	"regexp"
	"time"
)

// This file holds what a copy owes. Every judge of a copy asks here.

// copyClaim is what the program has said of a copy.
type copyClaim struct {
	complete    time.Time // as of then
	lacksWrites bool      // the buckets have writes that no commit has
}

// owedBy returns all that was acknowledged before the copy was complete, except objects if it is said to lack writes.
func (w *world) owedBy(c copyClaim) []*item {
	return those(w.owed, func(it *item) bool {
		isExcused := it.isObject && c.lacksWrites
		return !it.acknowledged.After(c.complete) && !isExcused
	})
}

// claimOfRun reads an offsite run that has called a copy complete.
func (w *world) claimOfRun(r result) copyClaim {
	return copyClaim{w.now(), regexp.MustCompile(`lacks|no commit`).MatchString(r.text())}
}

// owedByCopies is for copies that have just had a run, and asks the status what they lack.
func (w *world) owedByCopies() []*item {
	w.switchOn()
	st, _ := w.status()
	claim := copyClaim{complete: w.now()}
	for _, c := range st.Offsite {
		claim.lacksWrites = claim.lacksWrites || c.Uncommitted
	}
	return w.owedBy(claim)
}
