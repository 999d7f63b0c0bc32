package archiver

import (
	"cmp"
	"path"
	"slices"
	"sync/atomic"

	"holdfast/snapshot"
	"holdfast/snapshot/fileset"
	"holdfast/snapshot/filesys"
)

// This file marks the folders that may differ from their state at the start of the pass.

// fileSet is a folder whose files must fit together: a repository, a database or a maildir.
type fileSet struct {
	top    *pendingDir
	kind   fileset.Kind
	server *fileset.Layout // nil unless it is a database server's folder
	torn   atomic.Bool     // it may be stored in a state that it never had
}

// recognise begins a fileSet at a folder that has the names of one, unless the folder is part of another.
func (d *pendingDir) recognise(f *filesys.Folder, entries filesys.EntryList) {
	isMissing := func(name string) bool { return !entries.Has(name) }
	for _, known := range fileset.All {
		if d.set != nil || slices.ContainsFunc(known.Names(), isMissing) {
			continue
		}
		d.set = &fileSet{top: d, kind: known.Kind()}
		if known.Server() != nil {
			d.set.server = known.Server()()
			d.run.databases.noteServer(d.path, f.Path(), d.set.server.Product())
		}
	}
}

func (d *pendingDir) kind() fileset.Kind {
	if d.set == nil {
		return fileset.None
	}
	return d.set.kind
}

// takesDeliveries reports whether the folder is a part of a maildir that changes when mail arrives.
// A client that moves a mail also changes a folder cur.
func (d *pendingDir) takesDeliveries() bool {
	return d.kind() == fileset.Maildir && path.Base(d.path) != "cur"
}

// observe marks the folder if its own stamps, or those of an entry, may be from after the start of the pass.
// In a repository or a database, the result is relative to the time at which the walk entered that.
func (d *pendingDir) observe(on *filesys.FileSystem, s filesys.Stamps, earlier *snapshot.Node) timing {
	when := d.run.timingOf(on, s, earlier)
	if when == beforePass {
		return beforePass
	}
	if d.isAside {
		d.mixed.Store(true)
		return beforePass
	}
	if s.AreCoarse() {
		d.run.sawCoarse.Store(true)
	}
	predates := func(folder *pendingDir) bool { return !d.run.wrongClock && s.Precede(on, folder.entered) }
	for at := d; at != nil; at = at.parent {
		if !predates(at) {
			at.restless.Store(true)
		}
	}
	if d.kind().HoldsOwnFiles() && predates(d.set.top) {
		d.mixed.Store(true)
		d.run.disturbed.Store(true)
		return beforePass
	}
	d.nameAsMixed()
	d.askForPass()
	return when
}

// disturb marks the folder, and asks for another pass.
func (d *pendingDir) disturb() {
	d.mark()
	d.askForPass()
}

// askForPass asks only once for deliveries, since the second pass finds the mails that the first has missed.
func (d *pendingDir) askForPass() {
	if d.isAside {
		return
	}
	if d.run.number == 1 || !d.takesDeliveries() {
		d.run.disturbed.Store(true)
	}
	if d.tearsSet() && d.kind() != fileset.DatabaseServer { // a busy server does not rest for a further pass
		d.run.setIsTorn.Store(true)
	}
}

// mark marks the folder, and records that no folder at or above it is read at rest. It must be called before the
// folder's last node is known.
func (d *pendingDir) mark() {
	d.nameAsMixed()
	if d.isAside {
		return
	}
	for at := d; at != nil; at = at.parent {
		at.restless.Store(true)
	}
}

// nameAsMixed has the folder named as mixed, and its fileSet as torn.
func (d *pendingDir) nameAsMixed() {
	if d.run.sink == nil {
		return
	}
	d.mixed.Store(true)
	if d.tearsSet() {
		d.set.torn.Store(true)
	}
}

func (d *pendingDir) tearsSet() bool {
	return d.set != nil && !d.isAside && !d.takesDeliveries()
}

func (d *pendingDir) isTopOfTornSet() bool {
	return d.set != nil && d.set.top == d && d.set.torn.Load()
}

// noteMarks names a complete folder if it is marked.
func (d *pendingDir) noteMarks() {
	at := cmp.Or(d.path, "/")
	if d.run.drained[d.path] {
		d.mixed.Store(true)
	}
	if d.mixed.Load() {
		d.run.notes.mixed.add(at)
	}
	if d.isTopOfTornSet() {
		d.run.notes.torn.add(at)
	}
}
