package snapshot

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"holdfast/seal"
)

// This file holds the rule of which items of an older snapshot a newer one supplies.

// Common returns the given paths of either scope that lie in a given path of the other.
func (s Scope) Common(other Scope) []string {
	paths := slices.DeleteFunc(slices.Concat(s.sorted, other.sorted), func(p string) bool { return !s.inGiven(p) || !other.inGiven(p) })
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Conflicts between two sources, which only a person can settle.
var (
	ErrLinkNow  = errors.New("it is restored from this snapshot, but a newer one has a link there, whose target may have newer data")
	ErrEmptyNow = errors.New("it has data in this snapshot, but is restored empty from a newer one, for which its disk may not have been mounted")
)

// Superseded adds to o.Leave the paths of older that newer has too; an equal folder stands for its content. Where one
// backup may have followed a link that the other stored, the restore decides. It goes on after a folder that
// cannot be read, and returns the first such error. Rest reports whether newer lacks other paths that it covers.
func Superseded(ctx context.Context, older, newer Opened, o RestoreOptions, conflicts map[string]error) (rest bool, err error) {
	c := superseding{outdating{older: older.Source, newer: newer.Source, then: older.Scope(), now: newer.Scope()}, o, conflicts, older.disks(), false}
	c.compare(ctx, "", older.Root, newer.Root, 0)
	return c.away, c.err
}

// superseding is one call of Superseded.
type superseding struct {
	outdating
	options   RestoreOptions
	conflicts map[string]error // by path
	disks     Scope            // of older
	otherDisk bool             // below the folder that is being compared
}

func (c *superseding) compare(ctx context.Context, at string, then, now seal.ChunkID, level int) {
	if !c.otherDisk && (c.disks.given[at] || c.now.given[at]) && !c.sameDisk(ctx, then, now, level) {
		c.otherDisk = true
		defer func() { c.otherDisk = false }()
	}
	c.note(c.pairs(ctx, then, now, level, func(was, is *Node) bool {
		path := at + "/" + string(was.Name)
		named := c.then.Names(path) || c.now.Names(path)
		c.noteConflict(path, was, is)
		switch {
		case c.options.Leave[path]:
		case is == nil:
			c.away = c.away || c.now.Covers(path)
		case was.Type == Dir && is.Type == Dir && (named || was.Tree != is.Tree):
			c.compare(ctx, path, was.Tree, is.Tree, level+1)
		case was.Type != Dir && (was.MTime != is.MTime || was.Size != is.Size) && c.isThere(path, was):
			// The older restore has to find it, or the newer one would take it for the user's change.
		case was.Type == is.Type || was.Type != Dir && !named:
			c.options.Leave[path] = true
		}
		return true
	}))
}

func (c *superseding) noteConflict(path string, was, is *Node) {
	switch {
	case is == nil || c.options.Leave[path]:
	case is.Type == Symlink && was.Type != Symlink && c.then.Names(path):
		c.conflicts[path] = ErrLinkNow
	case c.otherDisk && is.Type == File && is.Size == 0 && was.Size > 0:
		c.conflicts[path] = ErrEmptyNow
	}
}

func (c *superseding) isThere(path string, n *Node) bool {
	info, err := os.Lstat(filepath.Join(c.options.Target, path))
	return err == nil && !info.IsDir() && info.ModTime().Equal(n.MTime.Time()) && (n.Type != File || info.Size() == n.Size)
}
