package snapshot

import (
	"context"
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

// Superseded adds to o.Leave the paths of older that newer has too; an equal folder stands for its content. Where one
// backup may have followed a link that the other stored, the restore decides. It goes on after a folder that
// cannot be read, and returns the first such error. Rest reports whether newer lacks other paths that it covers.
func Superseded(ctx context.Context, older, newer Opened, o RestoreOptions) (rest bool, err error) {
	c := superseding{outdating{older: older.Source, newer: newer.Source, then: older.Scope(), now: newer.Scope()}, o}
	c.compare(ctx, "", older.Root, newer.Root, 0)
	return c.away, c.err
}

// superseding is one call of Superseded.
type superseding struct {
	outdating
	options RestoreOptions
}

func (c *superseding) compare(ctx context.Context, at string, then, now seal.ChunkID, level int) {
	c.note(c.pairs(ctx, then, now, level, func(was, is *Node) bool {
		path := at + "/" + string(was.Name)
		named := c.then.Names(path) || c.now.Names(path)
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

func (c *superseding) isThere(path string, n *Node) bool {
	info, err := os.Lstat(filepath.Join(c.options.Target, path))
	return err == nil && !info.IsDir() && info.ModTime().Equal(n.MTime.Time()) && (n.Type != File || info.Size() == n.Size)
}
