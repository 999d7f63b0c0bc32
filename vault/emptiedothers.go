package vault

import (
	"maps"
	"path/filepath"
	"slices"

	"holdfast/vault/local"
)

// This file holds the rule for a job that gains or loses a path, as by a pattern of the shell. It is
// a new source then, and still has to miss its disks.

// The rows of a source that no longer runs never change. So a file lists, by pathID, those of their
// paths that were allowed to be empty and have held no files since.
const (
	allowedName = "held-allowed"
	allowedRow  = 16
)

// heldByOtherSources returns, for a job's first backup, what has held files in any source of this host.
func (c *commit) heldByOtherSources() filled {
	if c.knowsRules() || c.common.Within {
		return nil
	}
	held := c.allHeld()
	for id := range c.allowed() {
		delete(held, id)
	}
	return held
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
