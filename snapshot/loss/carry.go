package loss

import (
	"cmp"
	"maps"
	"slices"
)

// This file holds how a backup goes on with its comparison after its settings have changed. The data that stays keeps
// its place in the sample, with its age. That needs the members' names, which only a Tracker that is not Live has.

// longestName limits the names that are kept. A longer one leaves the sample when the settings change.
const longestName = 1024

// Carry adds the members and folders of another Tracker, under the names that rename gives them. It leaves out those for
// which that reports false, and names that it has already. The name of a folder ends with a slash.
//
// It reports whether enough is left for a comparison. Little may be, if the other's sample was of far more items.
func (t *Tracker) Carry(from *Tracker, rename func(name string) (string, bool)) (enough bool) {
	from = from.Clone()
	from.unpack()
	t.unpack()
	if len(t.Salt) == 0 {
		t.Salt = from.Salt
	}
	taken, before := map[uint64]bool{}, len(t.members)
	for _, m := range t.members {
		taken[m.Name] = true
	}
	lacksSome := false
	for _, m := range from.members {
		name, stays := rename(m.path)
		if m.path == "" || !stays || taken[t.hash(name)] {
			lacksSome = lacksSome || m.State == present && (m.path == "" || m.Chance < 1)
			continue
		}
		if name != m.path {
			m.Series, m.Area = seriesOf(Item{Name: name})
			m.Home = homeOf(name)
		}
		m.Name, m.path = t.hash(name), name
		t.members = append(t.members, m)
	}
	if added := t.members[before:]; len(added) > 0 {
		t.carryMarks(from, added)
		t.carryFolders(from, rename)
		if t.Git == nil {
			t.Git = from.Git
		}
	}
	return !lacksSome || len(t.members)-before >= SampleSize/4
}

// carryMarks takes over the states of another Tracker. Of two last looks, the one that was carried first stays the last.
func (t *Tracker) carryMarks(from *Tracker, added []*member) {
	here := where(added, func(m *member) bool { return m.State == present })
	tally := Tally{int64(sum(here).items + 0.5), int64(sum(here).bytes)}
	if len(here) == len(from.in(present)) {
		tally = from.Tally
	}
	if t.Time == 0 {
		t.Time, t.Snapshot, t.Scanned, t.Awaited = from.Time, from.Snapshot, from.Scanned, from.Awaited
	}
	t.Tally = Tally{t.Tally.Items + tally.Items, t.Tally.Bytes + tally.Bytes}
	t.Marks = append(t.Marks, from.Marks...)
	slices.SortStableFunc(t.Marks, func(a, b Mark) int { return cmp.Compare(a.Time, b.Time) })
}

func (t *Tracker) carryFolders(from *Tracker, rename func(string) (string, bool)) {
	added := map[string]*folder{}
	for _, f := range from.Folders {
		if path, stays := rename(string(f.Path)); stays && path != "" && t.folder(path) == nil {
			added[path] = &folder{Path: []byte(path), Born: f.Born, Least: f.Least}
		}
	}
	t.Folders = withFolders(t.Folders, maps.Values(added))
}

// LeaveOut takes what the backup no longer reads out of a whole look, before Finish. The name of a folder ends with a slash.
func (l *Look) LeaveOut(isLeftOut func(name string) bool) {
	for _, m := range l.members {
		if l.met[m] || m.path == "" || !isLeftOut(m.path) {
			continue
		}
		if l.byName[m.Name] == m {
			delete(l.byName, m.Name)
			l.Tally.add(m, -1)
		}
		m.State = dropped
	}
	for i, f := range l.Folders {
		if !f.met && isLeftOut(string(f.Path)) {
			l.Folders[i].Excused = true
		}
	}
}

// Settle lets the names that a finished look has met for the first time count as settled, as those of a first look do.
// A backup that has begun to read more cannot tell how long they have been there.
func (l *Look) Settle() {
	if l.bornBy <= 0 { // this was the first look
		return
	}
	for _, m := range l.in(present) {
		if m.Born == l.now {
			m.Born, m.Written = l.bornBy, l.writtenBy
		}
	}
}
