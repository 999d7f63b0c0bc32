package snapshot

import (
	"time"

	"holdfast/internal/system/stall"
)

// This file holds the rule for files that are made during a backup. Such a file belongs to a later state of its folder.
// Beside the earlier files it can break a repository or a database.
//
// The invariant: a file that was in the source when the backup began never counts as later.
//
// SPEC: A file that was provably made after its folder was listed, under a name that the listing lacked, is left for the next backup.

// age says when a file was made, relative to a listing.
type age int

const (
	older age = iota + 1
	later
	unknownAge
)

// ageOf judges an entry by its creation time. A folder is later only if all that is in it is, down to a depth.
func (s *secondListing) ageOf(in *folder, e entry, listed Time, depth int) age {
	info, err := in.lstat(e.name)
	if err != nil || depth == 0 || in.mayBeMount(e.name) && in.mountedAt(e.name, false) {
		return unknownAge
	}
	born := stall.Ask(in.quickMountOf(e.name), func() Time { return in.birthOrZero(e.name) })
	device := fillSystem(new(Node), info).dev
	if at, wasListed := s.lost[fileNumber{device, e.inode}]; wasListed && s.births.judge(born, at) != later {
		listed = latest(listed, at) // it may be the file that another folder has lost
	}
	verdict := s.births.judge(born, listed)
	switch {
	case verdict != later:
		return verdict
	case !info.ModTime().After(listed.Time()): // a move from another disk, or within an overlay, makes a copy with the old time
		return unknownAge
	case !info.IsDir():
		return later
	}
	sub, err := in.sub(e.name, info)
	if err != nil {
		return unknownAge
	}
	defer sub.release()
	return s.ageOfContent(sub, listed, depth-1)
}

func (s *secondListing) ageOfContent(f *folder, listed Time, depth int) age {
	entries, err := f.steadyList()
	if err != nil {
		return unknownAge
	}
	for _, e := range entries {
		if verdict := s.ageOf(f, e, listed, depth); verdict != later {
			return verdict
		}
	}
	return later
}

func (f *folder) birthOrZero(name string) Time {
	if born, known := f.birth(name); known {
		return born
	}
	return Time{}
}

// mayPredate reports whether a name in an opened folder may have been created before a moment.
func (f *folder) mayPredate(name string, moment Time) bool {
	born, known := f.birth(name)
	return !known || born.settled(Span{moment, moment})
}

func latest(a, b Time) Time {
	if b.Time().After(a.Time()) {
		return b
	}
	return a
}

// birthClock tells whether creation times can be compared with this machine's clock. Only the walk uses it.
type birthClock struct {
	begun time.Time
	// now also returns how long the backup has run, by a clock that cannot be set.
	now func() (wall time.Time, elapsed time.Duration)
	// ahead is the earliest stamp on a local disk that lay in the future: the clock was set back before the backup.
	ahead time.Time
}

//nolint:forbidigo // compared with stamps from the system's clock
func newBirthClock() birthClock {
	begun := time.Now()
	return birthClock{begun: begun.Round(0), now: func() (time.Time, time.Duration) {
		now := time.Now()
		return now.Round(0), now.Sub(begun)
	}}
}

// observe takes the status change of a file that the walk has come to.
func (c *birthClock) observe(on *fileSystem, changed Time) {
	at := changed.Time()
	if on == nil || !on.local || !at.After(c.begun) {
		return
	}
	if now, _ := c.now(); at.After(now) && (c.ahead.IsZero() || at.Before(c.ahead)) {
		c.ahead = at
	}
}

// judge compares a creation time, which is zero if it is unknown, with a listing. A stamp may lie behind its moment,
// but never ahead of it.
func (c *birthClock) judge(born, listed Time) age {
	now, elapsed := c.now()
	wasSetBack := elapsed-now.Sub(c.begun) > fineStamp || !c.ahead.IsZero() && !c.ahead.After(now)
	switch at := born.Time(); {
	case born == Time{} || wasSetBack || at.After(now):
		return unknownAge
	case at.After(listed.Time()) && at.After(c.begun):
		return later
	case born.settled(Span{listed, listed}):
		return older
	}
	return unknownAge
}
