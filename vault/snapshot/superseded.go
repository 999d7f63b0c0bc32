package snapshot

import (
	"context"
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

// Superseded adds to out the paths of older that newer has too; an equal folder stands for its content. Where one
// backup may have followed a link that the other stored, the restore decides. It goes on after a folder that
// cannot be read, and returns the first such error.
func Superseded(ctx context.Context, older, newer Opened, out map[string]bool) error {
	c := outdating{older: older.Source, newer: newer.Source, then: older.Scope(), now: newer.Scope()}
	c.supersede(ctx, "", older.Root, newer.Root, 0, out)
	return c.err
}

func (c *outdating) supersede(ctx context.Context, at string, then, now seal.ChunkID, level int, out map[string]bool) {
	c.note(c.pairs(ctx, then, now, level, func(was, is *Node) bool {
		path := at + "/" + string(was.Name)
		named := c.then.Names(path) || c.now.Names(path)
		switch {
		case is == nil || out[path]:
		case was.Type == Dir && is.Type == Dir && (named || was.Tree != is.Tree):
			c.supersede(ctx, path, was.Tree, is.Tree, level+1, out)
		case was.Type == is.Type || was.Type != Dir && !named:
			out[path] = true
		}
		return true
	}))
}
