package loss

import (
	"cmp"
	"slices"
	"time"
)

// The limits of the rule.
const (
	// Settled is the age from which data counts in any place.
	Settled = 7 * day
	// Old is the age from which no loss is routine.
	Old = 35 * day

	day    = 24 * time.Hour
	window = 4 * day // in which losses add up

	suddenShare = 1.0 / 8
	shrinkage   = 5 // a factor
	manyItems   = 10
	manyBytes   = 1 << 20
	leastBytes  = 4 << 10

	probeTime = 3 * time.Second // for which a client's test of its connection leaves an object
	trialTime = time.Hour       // data that went sooner may only have been a trial, and teaches little
)

// Policy is what differs between places.
type Policy struct {
	// Live says that looks follow each other within seconds, so that one event spans several.
	Live bool
	// Strict allows for nothing that the data's writer could arrange, and believes none of its dates.
	Strict bool
	// Lessons say where a person has said that data goes routinely.
	Lessons Lessons
}

// amount sums up some members.
type amount struct {
	sampled      Tally
	items, bytes float64 // that they stand for
}

func sum(lists ...[]*member) (a amount) {
	for _, m := range slices.Concat(lists...) {
		a.sampled.Items++
		a.sampled.Bytes += m.Size
		a.items += m.weight()
		a.bytes += m.weight() * float64(m.Size)
	}
	return a
}

func (a amount) shareOf(all amount) (byNumber, bySize float64) {
	return a.items / max(all.items, 1), a.bytes / max(all.bytes, 1)
}

func (a amount) isTiny() bool { return a.sampled.Items < manyItems && a.sampled.Bytes < leastBytes }

// judge returns those of the settled members that have gone which make a sudden loss.
//
// SPEC: The alarm comes if, within four days, an eighth of the settled data is lost, by number or by size, if half of it is
// overwritten, or if nothing is left.
func (l *Look) judge(gone []*member, share float64) []*member {
	if len(gone) == 0 {
		return nil
	}
	guarded := where(l.in(present), func(m *member) bool {
		return l.hasSettledName(m) && (l.Strict || !l.isRoutine(m, span(m.Born, l.now)))
	})
	all := sum(gone, where(guarded, l.hasSettledContent)) // files that change all the time dilute no share of the number
	all.bytes = sum(where(gone, func(m *member) bool { return m.Fate != overwritten }), guarded).bytes
	if byNumber, bySize := sum(gone).shareOf(all); l.areMany(gone) && byNumber >= share && max(byNumber, bySize) > 0.5 {
		return gone
	}
	lost := where(gone, func(m *member) bool { return m.Fate != overwritten || l.Strict })
	counted := sum(lost)
	byNumber, bySize := counted.shareOf(all)
	isOneTiny := len(lost) == 1 && counted.isTiny()
	isProbe := l.Live && isOneTiny && lost[0].age() < probeTime
	switch {
	case l.after.Items == 0 && !isProbe,
		l.count(lost) >= manyItems && max(byNumber, bySize) >= share,
		counted.sampled.Bytes >= manyBytes && bySize >= share,
		counted.sampled.Bytes >= leastBytes && bySize > 2.0/3:
		return lost
	}
	return nil
}

// areMany lets old names that were edited of late fill up the count, so that ordinary work does not hide the
// encryption of a small place. They stay the smaller part, since some files change all the time.
func (l *Look) areMany(gone []*member) bool {
	names := map[uint64]bool{}
	for _, m := range slices.Concat(gone, where(l.in(young), l.mayHaveSettledName)) {
		names[m.Name] = true
	}
	items := l.count(gone)
	isFilledUp := len(names) >= manyItems && 2*items > len(names)
	return items >= manyItems || isFilledUp
}

// suddenLoss returns the members whose loss raises an alarm, if there are any. At a trustee the loss of half is never routine.
func (l *Look) suddenLoss() []*member {
	lost := l.judge(l.in(missing), suddenShare)
	if len(lost) == 0 && l.Strict {
		return l.judge(l.in(missing, routine), 0.5)
	}
	return lost
}

// measureLife sets the times up to which names and contents are settled.
//
// SPEC: A file, an object or a pin is settled once its name has lasted for a week, or for half as long as the oldest one in its place.
func (l *Look) measureLife() {
	born, written := l.Time, l.Time
	for _, m := range l.in(present, leaving) {
		born, written = min(born, m.Born), min(written, m.Written)
	}
	l.bornBy = l.Time - min(Settled.Milliseconds(), (l.Time-born)/2)
	l.writtenBy = l.Time - min(Settled.Milliseconds(), (l.Time-written)/2)
}

func (l *Look) hasSettledName(m *member) bool    { return m.Born <= l.bornBy }
func (l *Look) hasSettledContent(m *member) bool { return m.Written <= l.writtenBy }

// mayHaveSettledName includes the objects that the first look has found, whose names may be older than their dates.
func (l *Look) mayHaveSettledName(m *member) bool { return l.hasSettledName(m) || m.Born < l.Began }

func (l *Look) isRoutine(m *member, age time.Duration) bool {
	return !m.Spared && !m.Old && age < l.Lessons.routineIn(m.Home)
}

// classify says whether a member that has just gone counts.
func (l *Look) classify(m *member) state {
	isRewrittenEarly := m.Fate == overwritten && !l.hasSettledContent(m)
	switch {
	case m.Chance == 0, m.Fate == deleted && l.git.isPacked(m.path, m.Size):
		return dropped
	case l.hasSettledName(m) && isRewrittenEarly && shrinks(m.Size, l.sizeNow(m)):
		return shrinking
	case m.edited, !l.hasSettledName(m), isRewrittenEarly:
		return young
	case l.isRoutine(m, m.age()):
		return routine
	}
	return missing
}

// shrinks reports whether more than a quarter of a size has gone.
func shrinks(from, to int64) bool { return 4*to < 3*from }

func (l *Look) sizeNow(m *member) int64 { return cmp.Or(l.byName[m.Name], m).Size }

// followCuts lets a content go again if its name has been cut down in several steps.
func (l *Look) followCuts() {
	for _, m := range l.in(missing, shrinking) {
		if m.Fate == overwritten && l.sizeNow(m)*shrinkage < m.Size {
			m.State, m.Fate = leaving, cut
		}
	}
}

func span(from, to int64) time.Duration { return time.UnixMilli(to).Sub(time.UnixMilli(from)) }
