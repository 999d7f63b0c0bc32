package backuprun

import (
	"bytes"
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/catalog"
)

// This file holds what the notes say of the paths that hold files.

// pathNotes finds the paths of one backup that were emptied.
type pathNotes struct {
	pathSession
	notes    *sourceNotes
	job      Backup
	common   snapshot.Snapshot
	given    []string
	archiver *archiver.Archiver
	earlier  func(ctx context.Context, otherNames bool) ([]catalog.Snapshot, error)

	namingRules sync.Once // there may be a million patterns
	rulesID     [16]byte

	meant     map[string]bool // the emptied paths whose loss was accepted, as they are in the snapshot
	inherited filled          // what held files under the earlier settings of a new source
	noting    sync.Mutex      // held while the reader or a checkpoint notes what holds files

	sampler    *folderSampler
	wasEmptied []string // in the last snapshot
	unmounted  []string // after emptied: the disks that are missing although their folders have files, also accepted ones
	unreturned []string // after emptied: see findUnreturned
}

// pathSession is what the pathNotes uses of a Session.
type pathSession interface {
	CheckRead() error
	Warn(format string, args ...any)
	catalog() *catalog.Catalog
	sourceID(job Backup, common snapshot.Snapshot, given []string) [16]byte
	idUnder(host string, paths ...string) [16]byte
	treesOf(ctx context.Context, snap catalog.Snapshot) (openTrees, error)
	limitWalk(ctx context.Context, snap catalog.Snapshot) (context.Context, context.CancelFunc)
}

func newPathNotes(s pathSession, notes *sourceNotes, sub *subject, archiver *archiver.Archiver) *pathNotes {
	return &pathNotes{
		pathSession: s, notes: notes, job: sub.job, common: sub.common, given: sub.given, archiver: archiver, earlier: sub.earlierUnder,
		meant: map[string]bool{}, inherited: filled{}, sampler: newFolderSampler(),
	}
}

func (c *pathNotes) source() [16]byte { return c.sourceID(c.job, c.common, c.given) }

// mayBeEmpty reports whether a person has said that a path, or a disk below one, is meant to be empty.
func (c *pathNotes) mayBeEmpty(path string) bool {
	return c.job.AllowEmpty || c.meant[snapshot.PathIn(path)]
}

// hasNewRules reports whether this source was backed up before, but only by other rules.
func (c *pathNotes) hasNewRules() bool {
	return !c.knowsRules() && len(c.heldRows(c.source()))+len(c.inherited) > 0
}

// filled are the paths that held files when a source was last backed up from here, by pathID. A
// device that cannot read its own snapshots has nothing else to tell it.
type filled map[[16]byte]bool

func (h filled) add(id [16]byte) { h[id] = true }

func (c *pathNotes) pathID(path string) [16]byte { return c.idUnder(c.common.Host, path) }

func (s session) idUnder(host string, paths ...string) [16]byte {
	return snapshot.SourceID(s.Replica.Profile.Keys, host, paths)
}

// A row has the IDs of a source and of one of its paths.
const (
	heldRow  = 32
	longList = 100 // paths
)

// anyName stands for the machine whatever it is called: under it is what the last backup of the
// same paths has found in these.
const anyName = ""

// wasRead is in the place of a path, for a source that may hold nothing.
var wasRead [16]byte

// rowSets returns the rows for this job, and then the others.
func (c *pathNotes) rowSets(all *notesContent) [2]*[]byte {
	if len(c.common.Paths) > longList { // from a file, or from a pattern of the shell
		return [2]*[]byte{&all.HeldLists, &all.Held}
	}
	return [2]*[]byte{&all.Held, &all.HeldLists}
}

func eachRow(rows []byte) iter.Seq[[]byte] {
	return slices.Chunk(rows[:len(rows)-len(rows)%heldRow], heldRow)
}

// jobID names this source as it is backed up by these rules. All jobs of one source begin with the same
// half of its name.
func (c *pathNotes) jobID() [16]byte {
	c.namingRules.Do(func() { c.rulesID = c.idUnder("", c.job.Archive.Rules()...) })
	id := c.source()
	copy(id[8:], c.rulesID[8:])
	return id
}

// begunID names the rows that the checkpoints of this job leave until its first backup is complete. No
// other job replaces them.
func (c *pathNotes) begunID() [16]byte {
	id := c.jobID()
	id[15] ^= 1
	return id
}

// knowsRules reports whether this source was backed up by the same rules before.
func (c *pathNotes) knowsRules() bool { return len(c.heldRows(c.jobID())) > 0 }

// heldBefore returns the rows of this source: those of the last backup by the same rules, since one
// that leaves a disk out knows nothing of it; or else of any. Where a machine has another name than
// before, as a container has each time, the paths count that were given, and the disks below them.
func (c *pathNotes) heldBefore() filled {
	out := c.heldRows(c.jobID())
	if len(out) == 0 {
		out = c.heldRows(c.source())
	}
	if len(out) > 0 {
		return out
	}
	if maps.Copy(out, c.inherited); c.common.Within {
		return out
	}
	before := c.heldRows(c.anyNameID())
	for _, path := range append(catalog.Texts(c.common.Paths), c.mountPoints()...) {
		if before[c.idUnder(anyName, path)] || before[c.gainedID(path)] {
			out.add(c.pathID(path))
		}
	}
	return out
}

func (c *pathNotes) heldRows(source [16]byte) filled { return c.rowsBeginning(source[:]) }

func (c *pathNotes) rowsBeginning(prefix []byte) filled {
	out, all := filled{}, c.notes.read()
	for _, rows := range c.rowSets(&all) {
		for row := range eachRow(*rows) {
			if bytes.HasPrefix(row, prefix) {
				out.add([16]byte(row[16:]))
			}
		}
		if len(out) > 0 {
			break
		}
	}
	return out
}

// keepHeld replaces them, and takes from the other jobs of this source what is meant to be empty. If
// there is no room for all, sources go that come up least.
func (c *pathNotes) keepHeld(now, meant filled, omitted *snapshot.Omitted) {
	now.add(wasRead)
	next := map[[16]byte]filled{c.begunID(): {}}
	scope := snapshot.Snapshot{Paths: c.common.Paths, Omitted: omitted.WithoutIgnoreFiles()}.Scope()
	c.addAnyName(next, now, func(path string) bool { return meant[c.pathID(path)] || !scope.Omits(snapshot.PathIn(path)) })
	next[c.source()], next[c.jobID()] = now, now
	c.replaceRows(next, meant)
}

func (c *pathNotes) anyNameID() [16]byte { return c.idUnder(anyName, catalog.Texts(c.common.Paths)...) }

// gainedID takes the place of a path's ID under anyName from when a source first finds files in it, until
// one finds none. So of machines that share a profile, one that lacks the path has to allow that only once.
func (c *pathNotes) gainedID(path string) [16]byte {
	id := c.idUnder(anyName, path)
	id[15] ^= 1
	return id
}

// addAnyName adds the rows of anyName to next: those of now, and earlier ones of paths that this run
// has not seen. Seen is nil for a checkpoint, which takes nothing away.
func (c *pathNotes) addAnyName(next map[[16]byte]filled, now filled, seen func(path string) bool) {
	if c.common.Within { // a list holds other files each night
		return
	}
	before, rows := c.heldRows(c.anyNameID()), filled{}
	known := c.heldRows(c.source())
	maps.Copy(known, c.heldRows(c.jobID()))
	for _, path := range append(catalog.Texts(c.common.Paths), c.mountPoints()...) {
		own, id, gained := c.pathID(path), c.idUnder(anyName, path), c.gainedID(path)
		switch {
		case now[own] && !known[own], before[gained] && (now[own] || seen == nil):
			rows.add(gained)
		case now[own], (before[id] || before[gained]) && (seen == nil || !seen(path)):
			rows.add(id)
		}
	}
	next[c.anyNameID()] = rows
}

// keepHeldSoFar adds what holds files in a checkpoint. A disk may not be mounted again after the restart
// that has interrupted its first backup. It does not make the rules known: it has not seen everything.
func (c *pathNotes) keepHeldSoFar() {
	if !c.archiver.HasData() {
		return
	}
	c.noting.Lock()
	defer c.noting.Unlock()
	_, withoutBytes := c.archiver.Bare()
	blank, listed := setOf(withoutBytes), setOf(c.job.Archive.Listed)
	mounted := c.archiver.MountedSoFar()
	paths := slices.DeleteFunc(catalog.Texts(c.common.Paths), func(path string) bool { return blank[path] || listed[path] && !c.isFolder(path) })
	job := c.jobID()
	if !c.knowsRules() {
		job = c.begunID()
	}
	own, found := c.heldRows(job), filled{}
	for _, path := range slices.Concat(paths, mounted) {
		if id := c.pathID(path); !own[id] {
			found.add(id)
		}
	}
	if len(found) == 0 {
		return
	}
	c.keepMountPoints(mounted)
	maps.Copy(own, found)
	anyJob := c.heldRows(c.source())
	maps.Copy(anyJob, c.heldBefore())
	maps.Copy(anyJob, own)
	next := map[[16]byte]filled{c.source(): anyJob, job: own}
	c.addAnyName(next, own, nil)
	c.replaceRows(next, nil)
}

func (c *pathNotes) replaceRows(next map[[16]byte]filled, meant filled) {
	source, all := c.source(), c.notes.read()
	var p []byte
	for row := range eachRow(*c.rowSets(&all)[0]) {
		if next[[16]byte(row)] == nil && !(bytes.Equal(row[:8], source[:8]) && meant[[16]byte(row[16:])]) {
			p = append(p, row...)
		}
	}
	for key, rows := range next {
		for id := range rows {
			p = append(append(p, key[:]...), id[:]...)
		}
	}
	c.note(func(all *notesContent) { *c.rowSets(all)[0] = p[max(0, len(p)-mostHeldBytes):] })
}

func (c *pathNotes) note(change func(*notesContent)) {
	if err := c.notes.edit(change); err != nil {
		c.Warn("cannot save which paths hold files, so the next backup may not notice an unmounted disk: %v", err)
	}
}

// mountPoints has the names that the rows lack. With them a disk is missed even if its mount point has gone too.
func (c *pathNotes) mountPoints() []string {
	return strings.FieldsFunc(string(c.notes.read().Mounts), func(r rune) bool { return r == 0 })
}

func (c *pathNotes) keepMountPoints(now []string) {
	if len(now) == 0 {
		return
	}
	var p []byte
	seen := map[string]bool{}
	for _, path := range slices.Concat(now, c.mountPoints()) {
		if !seen[path] && len(p)+len(path) < mostHeldBytes {
			seen[path], p = true, append(append(p, path...), 0)
		}
	}
	if !bytes.Equal(p, c.notes.read().Mounts) {
		c.note(func(all *notesContent) { all.Mounts = p })
	}
}
