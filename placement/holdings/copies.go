package holdings

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
)

// This file holds what an off-site copy counts for.

// Copy is an off-site copy as this machine knows it. Its kind of storage does not matter here, only these properties.
type Copy struct {
	ID, Address string
	Name        string `json:",omitzero"` // of a friend; empty for any other copy

	Complete    time.Time // it has every commit up to then; zero if it has never been whole, or is being mended
	AsOf        time.Time // it has every acknowledged write up to then
	Uncommitted bool      // writes from before Complete were in no commit, so it lacks them
	Behind      bool      // the vault has data now that it lacks
	Harmed      bool      // objects are missing or damaged, or its place is gone
	LockedUntil time.Time // zero unless locks protect it now

	Remote bool  // it does not fail with this machine
	Keyed  bool  // the words that open it are not only on this machine
	Apart  []int // the disks of this machine's store with which it is known not to fail
	Away   bool  // a person must connect it before it can be read

	// Has says whether the copy has a segment of k data rows. Nil says Unknown of all.
	Has func(segment ident.CID, k int) Knowledge `json:"-"`
}

// Place names the copy for a person.
func (c Copy) Place() string { return cmp.Or(c.Name, c.Address) }

// Lacks reports whether the copy is older than a commit.
func (c Copy) Lacks(commit time.Time) bool { return c.Complete.Before(commit) }

// Lead is the address of a copy in which a person can look for data. It counts for nothing in a verdict.
type Lead struct {
	Address string
	// Travelled says that only the vault's settings name it. Any device of the vault may have written those.
	Travelled bool `json:",omitzero"`
}

// Cover says what a copy is good for.
type Cover int

// The covers, from the best.
const (
	Survives   Cover = iota // the loss of this machine
	Nearby                  // it may fail with this machine
	NeedsKit                // the only words that open it may be on this machine
	Harmed                  // see Copy.Harmed
	Incomplete              // the first copy has not ended
)

// Cover weighs the copy against the loss of this machine.
//
// SPEC: A copy counts against the loss of this machine only if it is whole, is elsewhere, and the kit is elsewhere too.
func (c Copy) Cover() Cover {
	switch {
	case c.Complete.IsZero():
		return Incomplete
	case c.Harmed:
		return Harmed
	case !c.Keyed:
		return NeedsKit
	case !c.Remote:
		return Nearby
	}
	return Survives
}

// SortCopies puts the best first.
func SortCopies(all []Copy) {
	slices.SortStableFunc(all, func(a, b Copy) int {
		return cmp.Or(cmp.Compare(a.Cover(), b.Cover()), b.LockedUntil.Compare(a.LockedUntil), b.Complete.Compare(a.Complete))
	})
}

// Survivor returns the newest copy that outlasts the loss of some disks of the store. Without disks, the loss may take
// this whole machine.
func Survivor(all []Copy, disks ...int) (best Copy, found bool) {
	for _, c := range all {
		isApart := len(disks) > 0 && !slices.ContainsFunc(disks, func(d int) bool { return !slices.Contains(c.Apart, d) })
		outlasts := c.Cover() == Survives || c.Cover() == Nearby && isApart
		if outlasts && (!found || c.isNewerThan(best)) {
			best, found = c, true
		}
	}
	return best, found
}

func (c Copy) isNewerThan(other Copy) bool {
	if c.Behind != other.Behind {
		return other.Behind
	}
	return cmp.Or(c.AsOf.Compare(other.AsOf), c.Complete.Compare(other.Complete)) > 0
}

func (c Copy) has(segment ident.CID, k int) Knowledge {
	if c.Has == nil {
		return Unknown
	}
	return c.Has(segment, k)
}

// Rescue is what copies can do about the segments that the nodes have lost for good.
type Rescue struct {
	Lost   int    // segments that none of the copies can have
	Unsure int    // segments that a copy may have, and none is known to have
	From   []Copy // those that have or may have some; the ones that need no person first

	FirstHasAll bool // the first of these may have all segments that the nodes have lost

	Leads []Lead // every copy that is known in any way; the caller adds them
}

// Rescue looks in the copies for the segments that stay unreadable when every absent node is back.
//
// SPEC: Data is called lost only if no copy can have it.
func (h *Holdings) Rescue(copies []Copy) Rescue { return h.rescue(copies, Gone) }

// RescueWithoutAbsent is Rescue for the case that no absent node comes back.
func (h *Holdings) RescueWithoutAbsent(copies []Copy) Rescue { return h.rescue(copies, Unknown) }

// rescue takes a shard for missing if its knowledge is that of missing, or worse.
func (h *Holdings) rescue(copies []Copy, missing Knowledge) (r Rescue) {
	gone, helps := 0, make([]int, len(copies))
	for s, rows := range h.short(missing) {
		if count(rows, missing) >= s.Code.K {
			continue
		}
		gone++
		best := Gone
		for i, c := range copies {
			known := c.has(s.CID, s.Code.K)
			if best = min(best, known); known < Gone {
				helps[i]++
			}
		}
		if best == Gone {
			r.Lost++
		} else if best == Unknown {
			r.Unsure++
		}
	}
	for _, away := range []bool{false, true} {
		for i, c := range copies {
			if helps[i] > 0 && c.Away == away {
				r.FirstHasAll = r.FirstHasAll || len(r.From) == 0 && helps[i] == gone
				r.From = append(r.From, c)
			}
		}
	}
	return r
}
