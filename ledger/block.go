package ledger

import (
	"fmt"
	"time"
)

// The rules against settings that block a vault. Who has the owner's key alone must not
// be able to make deletion, approval or the replacement of members impossible.

const (
	// LongRetention is the longest retention that comes into force at once.
	LongRetention = 366 * 24 * time.Hour
	// MostHurried is how many charters come into force without waiting, in HurriedSpan.
	MostHurried = 16
	HurriedSpan = 2 * 365 * 24 * time.Hour
	// ReservedCharters of MaxCharters are left for those that waited.
	ReservedCharters = 128
)

// prolongsRetention makes time for a veto: what is stored can be deleted by no one before
// its retention is over, and no later charter takes that back.
//
// SPEC: raises retention to more than 366 days
func prolongsRetention(prev, next Charter) []string {
	if next.Retention <= prev.Retention || seconds(next.Retention) <= LongRetention {
		return nil
	}
	return []string{fmt.Sprintf("nothing can be deleted for %d days", next.Retention/(24*3600))}
}

// prolongsStrictHolds makes time for a veto: nothing can delete a snapshot under a strict hold.
//
// SPEC: raises strict
func prolongsStrictHolds(prev, next Charter) []string {
	if next.StrictHolds <= prev.StrictHolds {
		return nil
	}
	return []string{fmt.Sprintf("strict holds can forbid any deletion for up to %d days", (next.StrictHolds+24*3600-1)/(24*3600))}
}

// raisesThreshold keeps one lost guardian from blocking all requests. The shares that
// recover the key do not change with the number alone.
//
// SPEC: has a higher threshold
func raisesThreshold(prev, next Charter) []string {
	if len(prev.Guardians) == 0 || next.Threshold <= prev.Threshold {
		return nil
	}
	return []string{fmt.Sprintf("%d approvals are needed instead of %d", next.Threshold, prev.Threshold)}
}

// hurries keeps the charters that a vault may have from running out: so many a year last
// for a century, and the last ones are for those that waited.
//
// SPEC: is the 17th in 730 days not to wait, or among the last 128 of the 1,024 charters
func (c Chain) hurries(now time.Time) []string {
	n := 0
	for _, s := range c.steps[1:] {
		if !s.waited && !s.charter.ByMembers() && now.Sub(s.since) < HurriedSpan {
			n++
		}
	}
	switch {
	case n >= MostHurried:
		return []string{fmt.Sprintf("%d rule sets took effect without a waiting time in the last two years", n)}
	case len(c.steps) >= MaxCharters-ReservedCharters:
		return []string{fmt.Sprintf("only %d more rule sets are possible", MaxCharters-len(c.steps))}
	}
	return nil
}
