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

// heldByOtherSources returns what has held files in any source of this host since this job last ran,
// or ever if it is new.
func (c *commit) heldByOtherSources() filled {
	if c.common.Within {
		return nil
	}
	held := c.heldSinceLastRun()
	for id := range c.allowed() {
		delete(held, id)
	}
	return held
}

// heldSinceLastRun relies on the order of the file: each backup moves its rows to the end.
func (c *commit) heldSinceLastRun() filled {
	if !c.knowsRules() {
		return c.allHeld()
	}
	job, out := c.jobID(), filled{}
	p, _ := local.ReadLimited(c.heldPaths()[0], mostHeld*heldRow)
	for end := len(p) - len(p)%heldRow; end > 0 && !bytes.HasPrefix(p[end-heldRow:], job[:]); end -= heldRow {
		out.add([16]byte(p[end-16 : end]))
	}
	return out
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

// keepAllowed brings that file up to date, after the rows.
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
