package loss

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"time"
)

// Item is a file, an object or a pin.
type Item struct {
	Name     string // within its place, with slashes
	Content  uint64 // a hash
	Size     int64
	Modified time.Time // zero if it is not known
	Pin      bool
	Sound    bool // it is a database whose format is intact, so no one has encrypted it
	// Due tells when a lifecycle rule removes it, if one does. It may be nil, and is called only for the sample.
	Due func() (at time.Time, expires bool)
}

// Look takes in what has changed since the last one. Its work follows the changes. It is for one goroutine.
// After a Look that is not finished, and after the Tracker was loaded, the next must be Whole.
type Look struct {
	*Tracker
	Policy
	now               int64
	bornBy, writtenBy int64 // see measureLife
	whole             bool
	after             Tally
	newest            int64 // as Verdict.Newest

	byName  map[uint64]*member  // the present ones
	met     map[*member]bool    // in a whole look
	guarded map[*member]float32 // the chances of the settled ones
	sought  map[uint64]int      // how many more copies of each content are followed
	unseen  map[uint64]bool     // of a stored census
	thinAt  int
	folders folderLook
	git     gitLook

	logSeries map[uint32]bool // see seeLog

	lastHome, lastSeries lastResult
}

// Look begins a look at the state of some time.
func (t *Tracker) Look(now time.Time, p Policy) *Look {
	t.unpack()
	if len(t.Salt) == 0 {
		t.Salt = []byte(rand.Text()[:16])
	}
	l := &Look{
		Tracker: t, Policy: p, now: now.UnixMilli(), after: t.Tally, thinAt: len(t.members) + 2*SampleSize,
		byName: map[uint64]*member{}, met: map[*member]bool{}, guarded: map[*member]float32{}, sought: map[uint64]int{},
		unseen: t.lastCensus().contents().Set(), folders: folderLook{added: map[string]*folder{}, doubted: map[string]*folder{}},
		logSeries: map[uint32]bool{}, git: gitLook{packed: map[string]int64{}},
	}
	if span(l.now, t.Time) < 2*time.Second { // each look has a time of its own
		l.now = max(l.now, t.Time+1)
	}
	t.Time = min(t.Time, l.now-1) // the clock may have been set back
	l.forget()
	l.forgetRefilled()
	l.measureLife()
	limit(where(t.in(present), func(m *member) bool { return m.Chance > 0 && l.hasSettledName(m) }))
	for _, m := range t.in(present, leaving, missing, told) {
		if m.Chance > 0 {
			l.sought[m.Content]++
		} else if m.Copy {
			l.sought[m.Content]--
		}
		if m.State == present {
			l.byName[m.Name] = m
		}
		if l.hasSettledName(m) {
			l.guarded[m] = m.Chance
		}
	}
	return l
}

// forget drops the members that have gone too long ago to matter.
func (l *Look) forget() {
	lasts := [dropped + 1]time.Duration{leaving: Old, missing: window, shrinking: window, told: Old, young: l.pause(), routine: l.pause()}
	for _, m := range l.members {
		m.Born, m.Written = min(m.Born, l.Time), min(m.Written, l.Time)
		m.Copy = m.Copy && l.Live && m.State == present && span(m.Written, l.now) < window
		if m.State != present && span(m.Gone, l.now).Abs() >= lasts[min(m.State, dropped)] {
			m.State = dropped
		}
	}
}

// Whole says that all items will be seen from here on, so that the others have gone.
func (l *Look) Whole() {
	l.whole = true
	l.after = Tally{}
	l.odds = [2]odds{}
	for i := range l.Folders {
		l.Folders[i].met = false
	}
}

// WantsWhole reports whether the sample should be drawn again, which is so once a day, and if little of it is left.
func (l *Look) WantsWhole() bool {
	return span(l.Scanned, l.now).Abs() >= day || l.odds != [2]odds{} && len(l.byName) < SampleSize/4
}

func (t *Tracker) hash(name string) uint64 {
	sum := sha256.Sum256(append(append(make([]byte, 0, 256), t.Salt...), name...))
	return binary.BigEndian.Uint64(sum[:])
}

// See takes in an item that is there, and reports whether it is a settled one of the sample.
func (l *Look) See(it Item) (settled bool) {
	if l.whole {
		l.after.Items++
		l.after.Bytes += it.Size
	}
	l.newest = max(l.newest, it.Modified.UnixMilli(), 1)
	delete(l.unseen, it.Content)
	if l.isRefilled(it.Name) { // it is in no sample, so it is no heir of a file that was moved here
		return false
	}
	l.seeFolders(it)
	l.seeLog(it)
	l.seeGit(it)
	name := l.hash(it.Name)
	quiet := l.whole && it.Modified.UnixMilli() < l.Scanned
	m := l.byName[name]
	if m == nil {
		m = l.draw(name, it, quiet)
	} else if m.Content != it.Content || m.Size != it.Size {
		m = l.replace(m, it)
	}
	if m == nil {
		return false
	}
	l.describe(m, it)
	if l.whole {
		l.met[m] = true
		m.Quiet = quiet
		if chance := l.oddsOf(quiet).chance(m.Size); m.Lot < chance {
			m.Chance = max(m.Chance, chance)
		}
	}
	if len(l.members) >= l.thinAt {
		l.thin()
	}
	return l.hasSettledContent(m)
}

// describe notes what a member lacks, and when it is due now.
func (l *Look) describe(m *member, it Item) {
	if m.Home == (home{}) {
		m.Home = homeAfter(&l.lastHome, it.Name)
	}
	if !l.Live && len(it.Name) <= longestName {
		m.path = it.Name
	}
	m.Due = l.planned(m, dueOf(it))
}

// Follows reports whether a name is in the sample. Only See adds one.
func (l *Look) Follows(name string) bool { return l.byName[l.hash(name)] != nil }

// Miss takes in a name that is not there.
func (l *Look) Miss(name string) {
	l.doubtFolders(name)
	if m := l.byName[l.hash(name)]; m != nil {
		l.leave(m, deleted)
	}
}

// Excuse is Tracker.Excuse in the middle of a look, which may have seen the name already.
func (l *Look) Excuse(name string) {
	l.Tracker.Excuse(name)
	if m := l.byName[l.hash(name)]; m != nil {
		delete(l.byName, m.Name)
		if !l.whole || l.met[m] {
			l.after.add(m, -1)
		}
	}
	for path := range foldersOf(name) {
		if f := cmp.Or(l.folder(path), l.folders.added[path]); f != nil {
			f.staysExcused = true
		}
	}
}

// draw returns nil for a name that is not followed.
func (l *Look) draw(name uint64, it Item, quiet bool) *member {
	lot := (float32(name>>41) + 0.5) / (1 << 23)
	chance, isCopy := l.oddsOf(quiet).chance(it.Size), l.sought[it.Content] > 0
	if lot >= chance {
		chance = 0
	}
	if isCopy {
		l.sought[it.Content]--
	} else if chance == 0 {
		return nil
	}
	m := &member{history: history{Name: name, Lot: lot, Chance: chance, Copy: isCopy, Born: l.dateOf(it)}}
	m.Series, m.Area = seriesAfter(&l.lastSeries, it)
	m.Old = l.Scanned == 0 && !it.Modified.IsZero() && span(it.Modified.UnixMilli(), l.now) >= Old
	return l.enter(m, it)
}

// dateOf believes only the dates that a gateway has given itself. A file that was unpacked today can have any.
func (l *Look) dateOf(it Item) int64 {
	if l.Live && !l.Strict && !it.Modified.IsZero() {
		return min(it.Modified.UnixMilli(), l.now)
	}
	return l.now
}

func (l *Look) replace(old *member, it Item) *member {
	next := *old
	next.Old = false
	l.guarded[&next] = l.guarded[old]
	old.edited = it.Sound && !shrinks(old.Size, it.Size)
	switch {
	case l.isRewrittenLog(old.Size, it):
		old.edited = true
		l.leave(old, cut)
	case it.Size*shrinkage < old.Size:
		l.leave(old, cut)
	default:
		l.leave(old, overwritten)
	}
	return l.enter(&next, it)
}

func (l *Look) enter(m *member, it Item) *member {
	m.Content, m.Size, m.Written = it.Content, it.Size, l.dateOf(it)
	l.members = append(l.members, m)
	l.byName[m.Name] = m
	if !l.whole {
		l.after.add(m, 1)
	}
	return m
}

func (l *Look) leave(m *member, f fate) {
	m.State, m.Fate = leaving, f
	m.Seen, m.Gone = l.Time, l.now
	delete(l.byName, m.Name)
	if !l.whole {
		l.after.add(m, -1)
	}
}
