package loss

import (
	"cmp"
	"slices"
	"time"
)

// runPause is how long nothing must go for the next loss to be another event. It is longer than any pause between two looks.
const runPause = 10 * time.Minute

func (p Policy) pause() time.Duration {
	if p.Live {
		return runPause
	}
	return 0
}

// Verdict is what a look has found.
type Verdict struct {
	Sudden   *Sudden
	Restored bool  // half of the last sudden loss is back, so that loss teaches nothing
	Returned int   // how many followed items of earlier losses this look has found again
	Newest   int64 // the latest date of an item that it has seen, in milliseconds; 0 if it has seen none
	News     News
}

// BringsBack reports whether the look has found all items of a loss again. It cannot tell that from a sample.
func (v Verdict) BringsBack(c Change) bool {
	return v.Sudden == nil && c.Before.Items <= SampleSize && c.Gone > 0 && int64(v.Returned) == c.Gone
}

// Sudden is a sudden loss.
type Sudden struct {
	Change
	Since   Mark     // the state to bring back
	Had     Contents // of that state
	Last    int64    // the time of the look before, in milliseconds
	Found   int64
	Written int64  // when the newest of the lost data came
	Batch   bool   // all of it came within half a day, and is not Old
	Series  uint32 // of the largest lost item
	Rest    bool   // it is only the end of the last loss, and no alarm by itself
	Locks   bool   // it is in a bucket with object lock; set by the caller

	Overwrites bool // some of the lost names have another content
}

// Finish judges what was seen, and remembers it.
func (l *Look) Finish() (v Verdict) {
	for _, m := range l.byName {
		if l.whole && !l.met[m] {
			l.leave(m, deleted)
		}
	}
	l.thin()
	l.after.Items = max(l.after.Items, int64(len(l.byName)))
	returned := l.followRenames()
	v.Returned, v.Newest = returned, l.newest
	v.Restored = l.Awaited > 0 && returned >= l.Awaited
	l.Awaited = max(0, l.Awaited-returned)
	l.followCuts()
	l.measureLife()
	left := l.in(leaving)
	for _, m := range left {
		m.State = l.classify(m)
	}
	if !l.Strict {
		l.followRewrites()
		l.followRotations()
	}
	goesOn := slices.ContainsFunc(left, func(m *member) bool { return m.State == missing || l.Strict && m.State == routine })
	l.Marks = append(l.Marks, l.Mark)
	if lost := l.suddenLoss(); len(lost) > 0 && goesOn {
		v.Sudden = l.tell(lost)
	} else if rest := l.in(missing); l.losing && !goesOn && len(rest) > 0 {
		v.Sudden = l.tell(rest)
		v.Sudden.Rest = true
	} else {
		v.Sudden = l.judgeCensus()
	}
	alarmed := v.Sudden != nil || l.losing
	v.News = l.finishFolders(alarmed, v.Sudden != nil && v.Sudden.Teaches > 0)
	l.losing = l.Live && alarmed && goesOn
	l.remember()
	return v
}

func (l *Look) tell(lost []*member) *Sudden {
	since := l.stateBefore(l.lastWhole(l.lastEdits(lost)))
	gone := sum(where(l.in(missing, young, routine), func(m *member) bool { return m.wasThere(since.Time) }))
	s := &Sudden{Since: since, Had: l.ContentsAt(since.Time), Last: l.Time, Found: l.now, Change: Change{
		Before: since.Tally, After: l.after,
		Gone: min(int64(gone.items+0.5), since.Tally.Items), GoneBytes: min(int64(gone.bytes), since.Tally.Bytes),
	}}
	s.Teaches, s.Folders = l.lesson(lost)
	for _, m := range l.in(missing, young, routine, shrinking) {
		m.State = dropped
	}
	if !l.losing {
		l.Awaited = 0
	}
	awaits := !sum(lost).isTiny() // a lock file that comes again is no restore
	for i, m := range lost {
		s.Written = max(s.Written, m.Written)
		s.Overwrites = s.Overwrites || m.Fate != deleted
		if awaits {
			m.State = told
			l.Awaited += 1 - i%2
		}
	}
	s.Series = slices.MaxFunc(lost, func(a, b *member) int { return cmp.Compare(a.Size, b.Size) }).Series
	s.Batch = !slices.ContainsFunc(lost, func(m *member) bool { return span(m.Written, s.Written) > day/2 || span(m.Written, l.now) >= Old })
	return s
}

// stateBefore chooses the state to bring back.
//
// SPEC: The alarm names the newest state that has most of the lost data. An earlier event moves it back only if that took a tenth of it.
func (l *Look) stateBefore(lost []*member) Mark {
	removed := where(lost, func(m *member) bool { return m.Fate != overwritten }) // the size of a file that was written to says little
	all, others := amount{items: sum(lost).items, bytes: sum(removed).bytes}, l.in(missing, young, routine)
	best, most, newer := l.Mark, 0.0, l.now
	var share, afterEvent float64
	for _, mark := range slices.Backward(l.Marks) {
		if span(mark.Time, newer) >= l.pause() && most >= 0.5 {
			afterEvent = share
		}
		there := func(m *member) bool { return m.wasThere(mark.Time) }
		byNumber, bySize := amount{items: sum(where(lost, there)).items, bytes: sum(where(removed, there)).bytes}.shareOf(all)
		if 2*len(removed) < len(lost) || all.bytes == 0 {
			bySize = byNumber
		}
		share = (byNumber+bySize)/2 + 1e-9*float64(len(where(others, there))) // the others only break a tie
		if share > most && share-afterEvent >= 0.1 {
			best, most = mark, share
		}
		newer = mark.Time
	}
	return best
}

func (l *Look) remember() {
	l.thinVersions()
	limit(l.in(young, routine))
	limit(l.in(told))
	limit(l.in(shrinking))
	l.members = where(l.members, func(m *member) bool { return m.State != dropped && (m.Chance > 0 || m.Copy) })
	l.Sample, l.Plans, l.Names = nil, nil, nil
	needed := map[int64]bool{}
	for _, m := range l.in(missing, young, routine, shrinking) {
		needed[m.Seen] = true
	}
	l.Marks = slices.DeleteFunc(l.Marks, func(m Mark) bool { return !needed[m.Time] })
	l.Mark = Mark{Time: l.now, Tally: l.after}
	l.States = nil
	l.Git = slices.Sorted(slices.Values(l.git.signs))
	believesDates := l.Live && !l.Strict
	if believesDates && l.Scanned == 0 {
		l.Began = l.now
	}
	if l.whole {
		l.Scanned = l.now
	}
}
