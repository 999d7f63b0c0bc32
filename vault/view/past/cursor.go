package past

import (
	"bytes"
	"context"

	"holdfast/seal"
	"holdfast/snapshot"
)

// cursor reads a directory one tree object at a time, so that parts can be skipped unread.
type cursor struct {
	trees *trees
	at    depth // of the objects in ids
	inner depth // of the folders in nodes
	ids   []seal.ChunkID
	nodes []snapshot.Node
	last  []byte
}

// cursor opens a folder. Nil, or a node of another type, is an empty one.
func (t *trees) cursor(n *snapshot.Node, d depth) *cursor {
	c := &cursor{trees: t, at: d}
	if n != nil && n.Type == snapshot.Dir {
		c.ids = []seal.ChunkID{n.Tree}
	}
	return c
}

// between reports whether an object has to be loaded before the next node.
func (c *cursor) between() bool { return len(c.nodes) == 0 && len(c.ids) > 0 }

// load reads the next object, if the cursor is between two.
func (c *cursor) load(ctx context.Context) error {
	if !c.between() {
		return nil
	}
	o, size, err := c.trees.directory(ctx, c.ids[0], c.at)
	switch c.ids = c.ids[1:]; {
	case err != nil:
		return err
	case o.Kind == snapshot.Parts:
		c.ids, c.at = o.Parts, c.at.below(o.Kind, size)
	case len(o.Nodes) > 0:
		if bytes.Compare(c.last, o.Nodes[0].Name) >= 0 {
			return errOrder
		}
		c.nodes, c.last, c.inner = o.Nodes, o.Nodes[len(o.Nodes)-1].Name, c.at.below(o.Kind, size)
	}
	return nil
}

func (c *cursor) pop() *snapshot.Node {
	n := &c.nodes[0]
	c.nodes = c.nodes[1:]
	return n
}

// below returns the position of a folder in nodes, given its path.
func (c *cursor) below(path string) depth {
	return depth{level: c.inner.level, held: c.inner.held + len(path)}
}

// pairs calls f for each name of two folders, with nil for the side that lacks it. Objects that both
// have are skipped. It stops at a failure: what is unread must not look added or removed.
func pairs(ctx context.Context, a, b *cursor, path string, f func(path string, a, b *snapshot.Node)) {
	for ctx.Err() == nil {
		var x, y *snapshot.Node
		switch {
		case a.between() && b.between() && a.ids[0] == b.ids[0]:
			a.ids, b.ids = a.ids[1:], b.ids[1:]
		case a.between() || b.between():
			for _, c := range []*cursor{a, b} {
				if err := c.load(ctx); err != nil {
					c.trees.fail(ctx, path, err)
					return
				}
			}
		case len(a.nodes)+len(b.nodes) == 0:
			return
		case len(b.nodes) == 0 || len(a.nodes) > 0 && bytes.Compare(a.nodes[0].Name, b.nodes[0].Name) < 0:
			x = a.pop()
			f(path+"/"+string(x.Name), x, nil)
		default:
			if y = b.pop(); len(a.nodes) > 0 && bytes.Equal(a.nodes[0].Name, y.Name) {
				x = a.pop()
			}
			f(path+"/"+string(y.Name), x, y)
		}
	}
}
