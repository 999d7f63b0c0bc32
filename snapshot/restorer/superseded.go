package restorer

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"holdfast/seal"
	"holdfast/snapshot"
)

// Conflicts between two sources, which only a person can settle.
var (
	ErrLinkNow  = errors.New("it is restored from this snapshot, but a newer one has a link there, whose target may have newer data")
	ErrEmptyNow = errors.New("it has data in this snapshot, but is restored empty from a newer one, for which its disk may not have been mounted")
)

// Superseded adds to o.Leave the paths of older that newer has too; an equal folder stands for its content. Where one
// backup may have followed a link that the other stored, the restore decides. It goes on after a folder that
// cannot be read, and returns the first such error. Rest reports whether newer lacks other paths that it covers.
func Superseded(ctx context.Context, older, newer Opened, o Options, conflicts map[string]error) (rest bool, err error) {
	c := superseding{outdating{older: older.Source, newer: newer.Source, then: older.Scope(), now: newer.Scope()}, o, conflicts, older.Disks(), false}
	c.compare(ctx, "", older.Root, newer.Root, 0)
	return c.away, c.err
}

// superseding is one call of Superseded.
type superseding struct {
	outdating
	options   Options
	conflicts map[string]error // by path
	disks     snapshot.Scope   // of older
	otherDisk bool             // below the folder that is being compared
}

func (c *superseding) compare(ctx context.Context, at string, then, now seal.ChunkID, level int) {
	if !c.otherDisk && (c.disks.Given()[at] || c.now.Given()[at]) && !c.sameDisk(ctx, then, now, level) {
		c.otherDisk = true
		defer func() { c.otherDisk = false }()
	}
	c.note(c.pairs(ctx, then, now, level, func(was, is *snapshot.Node) bool {
		path := at + "/" + string(was.Name)
		named := c.then.Names(path) || c.now.Names(path)
		c.noteConflict(path, was, is)
		switch {
		case c.options.Leave[path]:
		case is == nil:
			c.away = c.away || c.now.Covers(path)
		case was.Type == snapshot.Dir && is.Type == snapshot.Dir && (named || was.Tree != is.Tree):
			c.compare(ctx, path, was.Tree, is.Tree, level+1)
		case was.Type != snapshot.Dir && (was.MTime != is.MTime || was.Size != is.Size) && c.isThere(path, was):
			// The older restore has to find it, or the newer one would take it for the user's change.
		case was.Type == is.Type || was.Type != snapshot.Dir && !named:
			c.options.Leave[path] = true
		}
		return true
	}))
}

func (c *superseding) noteConflict(path string, was, is *snapshot.Node) {
	switch {
	case is == nil || c.options.Leave[path]:
	case is.Type == snapshot.Symlink && was.Type != snapshot.Symlink && c.then.Names(path):
		c.conflicts[path] = ErrLinkNow
	case c.otherDisk && is.Type == snapshot.File && is.Size == 0 && was.Size > 0:
		c.conflicts[path] = ErrEmptyNow
	}
}

func (c *superseding) isThere(path string, n *snapshot.Node) bool {
	info, err := os.Lstat(filepath.Join(c.options.Target, path))
	return err == nil && !info.IsDir() && info.ModTime().Equal(n.MTime.Time()) && (n.Type != snapshot.File || info.Size() == n.Size)
}
