package vault

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"

	"holdfast/vault/catalog"
	"holdfast/vault/local"
)

// This file holds the rule for a job that gains or loses a path, as by a pattern of the shell. It is
// another source then, and still has to miss its disks.

// The rows of a source that no longer runs never change. So a file lists, by pathID, those of their
// paths that were allowed to be empty and have held no files since.
const (
	allowedName = "held-allowed"
	allowedRow  = 16
)

// heldByOtherSources returns what has held files since this job last ran, or ever if it is new, in the
// sources of this host that share a path with it. Other jobs may mount a disk only while they run.
func (c *commit) heldByOtherSources() filled {
	if c.common.Within {
		return nil
	}
	rows, given, related := c.rowsSinceLastRun(), filled{}, filled{}
	for _, path := range c.common.Paths {
		given.add(c.pathID(string(path)))
	}
	for row := range slices.Chunk(rows, heldRow) {
		if given[[16]byte(row[16:])] {
			related.add([16]byte(row))
		}
	}
	held, allowed, allowedHere := filled{}, c.allowed(), c.heldRows(c.allowedID())
	for row := range slices.Chunk(rows, heldRow) {
		if id := [16]byte(row[16:]); related[[16]byte(row)] && !allowed[id] && !allowedHere[asAllowed(id)] {
			held.add(id)
		}
	}
	return held
}

// rowsSinceLastRun relies on the order of the file: each backup moves its rows to the end.
func (c *commit) rowsSinceLastRun() []byte {
	files, job := c.heldPaths(), c.jobID()
	rows := readRows(files[0])
	if !c.knowsRules() {
		return append(rows, readRows(files[1])...)
	}
	start := len(rows)
	for start > 0 && !bytes.HasPrefix(rows[start-heldRow:], job[:]) {
		start -= heldRow
	}
	return rows[start:]
}

// allowedID names the rows of the paths that this source has allowed to be empty. They last until this
// source finds files there: another job may fill and clear the same folder each night.
func (c *commit) allowedID() [16]byte { return asAllowed(c.source()) }

// asAllowed keeps the IDs in these rows apart from those that stand for files. It is its own inverse.
func asAllowed(id [16]byte) [16]byte {
	id[0] ^= 1
	return id
}

// allowedRows returns the rows of allowedID after this backup.
func (c *commit) allowedRows(now, meant filled) filled {
	rows := c.heldRows(c.allowedID())
	maps.DeleteFunc(rows, func(id [16]byte, _ bool) bool { return now[asAllowed(id)] })
	if len(meant) == 0 {
		return rows
	}
	for id := range c.allHeld() { // the empty files of a list would displace other rows
		if meant[id] {
			rows.add(asAllowed(id))
		}
	}
	return rows
}

// addOtherSources adds the paths and disks that other sources have found since this job last ran. A
// checkpoint has to keep them, because it moves the job's rows behind theirs.
func (c *commit) addOtherSources(rows filled) {
	if !c.knowsRules() {
		return
	}
	others, listed := c.heldByOtherSources(), setOf(c.job.Archive.Listed)
	for _, path := range append(catalog.Texts(c.common.Paths), c.mountPoints()...) {
		if id := c.pathID(path); others[id] && !listed[path] {
			rows.add(id)
		}
	}
}

func (c *commit) allHeld() filled {
	out := filled{}
	for _, file := range c.heldPaths() {
		out.addRows(file, nil)
	}
	return out
}

func (c *commit) allowedPath() string {
	return filepath.Join(c.Home.VaultDir(c.Profile.Name), allowedName)
}

func (c *commit) allowed() filled {
	out := filled{}
	p, _ := local.ReadLimited(c.allowedPath(), 2*mostHeld*allowedRow)
	for row := range slices.Chunk(p[:len(p)-len(p)%allowedRow], allowedRow) {
		out.add([16]byte(row))
	}
	return out
}

// keepAllowed brings the file of allowed paths up to date, after the rows.
func (c *commit) keepAllowed(now, meant filled) {
	before, next := c.allowed(), filled{}
	if len(before)+len(meant) == 0 {
		return
	}
	var p []byte
	for id := range c.allHeld() {
		if meant[id] || before[id] && !now[id] {
			next.add(id)
			p = append(p, id[:]...)
		}
	}
	if !maps.Equal(before, next) {
		c.note(c.allowedPath(), p)
	}
}
