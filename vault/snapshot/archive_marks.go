package snapshot

import (
	"cmp"
	"slices"
	"sync/atomic"
)

// This file marks the folders that may differ from their state at the start of the pass.

// fileSet is a folder whose files must fit together: a repository, a database or a maildir.
type fileSet struct {
	top *pendingDir
	// entered is when the walk came to it. If nothing in it has changed since, it is stored in a state that it has had,
	// though a later one than the rest. It is zero for a maildir, because mails move from one maildir to another.
	entered Time
	torn    atomic.Bool // it may be stored in a state that it never had
}

// selfContained are the names by which repositories and databases are recognised. SQLite, PostgreSQL and MySQL have
// their own rules and warnings.
var selfContained = [...][]string{
	{"HEAD", "objects", "refs"},         // git
	{"00changelog.i", "requires"},       // Mercurial
	{"db", "format", "hooks", "locks"},  // Subversion
	{"CURRENT", "LOCK"},                 // LevelDB, RocksDB and Pebble
	{"KEYREGISTRY", "MANIFEST"},         // Badger
	{"WiredTiger", "WiredTiger.turtle"}, // MongoDB
}

// recognise begins a fileSet at a folder that has the names of one, unless the folder is part of another.
func (d *pendingDir) recognise(f *folder, entries entryList) {
	hasAll := func(names []string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !entries.has(name) })
	}
	switch {
	case d.set != nil:
	case slices.ContainsFunc(selfContained[:], hasAll):
		d.set = &fileSet{top: d, entered: f.opened}
	case hasAll([]string{"cur", "new", "tmp"}):
		d.set = &fileSet{top: d}
	}
}

// observe marks the folder if its own stamps, or those of an entry, may be from after the start of the pass.
// In a repository or a database, the result is relative to the time at which the walk entered that.
func (d *pendingDir) observe(on *fileSystem, s stamps, earlier *Node) timing {
	when := d.run.timingOf(on, s, earlier)
	if when == beforePass {
		return beforePass
	}
	if s.areCoarse() {
		d.run.sawCoarse.Store(true)
	}
	if d.set != nil && d.set.entered != (Time{}) && !d.run.wrongClock && s.settledAt(d.set.entered) {
		d.mixed.Store(true)
		d.run.disturbed.Store(true)
		return beforePass
	}
	d.disturb()
	return when
}

// disturb marks the folder, and asks for another pass.
func (d *pendingDir) disturb() {
	d.mark()
	d.run.disturbed.Store(true)
	if d.set != nil {
		d.run.setIsTorn.Store(true)
	}
}

// mark marks the folder. It must be called before the folder's last node is known.
func (d *pendingDir) mark() {
	if d.run.sink == nil {
		return
	}
	d.mixed.Store(true)
	if d.set != nil {
		d.set.torn.Store(true)
	}
}

func (d *pendingDir) isTopOfTornSet() bool {
	return d.set != nil && d.set.top == d && d.set.torn.Load()
}

// noteMarks names a complete folder if it is marked.
func (d *pendingDir) noteMarks() {
	path := cmp.Or(d.path, "/")
	if d.mixed.Load() {
		d.run.notes.mixed.add(path)
	}
	if d.isTopOfTornSet() {
		d.run.notes.torn.add(path)
	}
}
