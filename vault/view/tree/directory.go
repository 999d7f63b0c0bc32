package tree

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// What parsed values take in memory besides their bytes.
const (
	nodeBulk  = 350
	xattrBulk = 64
)

// treeObject is a parsed tree object.
type treeObject struct {
	snapshot.Tree
	ends []int64 // of the rows of a chunk list
	bulk int
}

func (t *Tree) object(ctx context.Context, snap *catalog.Snapshot, id seal.ChunkID) (*treeObject, error) {
	return t.objects.get(ctx, key{snap.Link.CID, id}, func(ctx context.Context) (*treeObject, error) {
		p, err := t.treeBytes(ctx, snap, id)
		if err != nil {
			return nil, err
		}
		parsed, err := snapshot.ParseTree(p)
		if err != nil {
			return nil, err
		}
		o := &treeObject{parsed, rowEnds(parsed.Chunks), len(p)}
		for i := range o.Nodes {
			o.bulk += nodeBulk + xattrBulk*len(o.Nodes[i].Xattrs)
		}
		return o, nil
	})
}

// treeBytes is for the loads of a cache.
func (t *Tree) treeBytes(ctx context.Context, snap *catalog.Snapshot, id seal.ChunkID) (p []byte, err error) {
	err = t.sources.with(snap, func(src Source) (err error) {
		p, err = src.Tree(ctx, id)
		return err
	})
	return p, err
}

// parts returns the tree objects that hold a directory's nodes.
func (t *Tree) parts(ctx context.Context, dir Entry) ([]seal.ChunkID, error) {
	if err := dir.checkDepth(); err != nil {
		return nil, err
	}
	o, err := t.object(ctx, dir.Snapshot, dir.Node.Tree)
	if err != nil {
		return nil, err
	}
	if o.Kind == snapshot.Parts {
		return o.Parts, nil
	}
	return []seal.ChunkID{dir.Node.Tree}, nil
}

func (t *Tree) nodes(ctx context.Context, dir Entry, part seal.ChunkID) ([]snapshot.Node, error) {
	o, err := t.object(ctx, dir.Snapshot, part)
	if err != nil {
		return nil, err
	}
	if o.Kind != snapshot.Nodes || len(o.Nodes) == 0 && part != dir.Node.Tree {
		return nil, fmt.Errorf("%w: a part of a directory without nodes", snapshot.ErrTree)
	}
	return o.Nodes, nil
}

// search bisects a directory's parts. The node is nil if there is no such name.
func (t *Tree) search(ctx context.Context, dir Entry, name []byte) (*snapshot.Node, error) {
	parts, err := t.parts(ctx, dir)
	for len(parts) > 0 {
		mid := len(parts) / 2
		nodes, err := t.nodes(ctx, dir, parts[mid])
		if err != nil {
			return nil, err
		}
		i, found := slices.BinarySearchFunc(nodes, name, func(n snapshot.Node, name []byte) int { return bytes.Compare(n.Name, name) })
		switch {
		case found:
			return &nodes[i], nil
		case i == 0:
			parts = parts[:mid]
		case i == len(nodes):
			parts = parts[mid+1:]
		default:
			parts = nil
		}
	}
	return nil, err
}

// nextStored keeps no tree object between calls, so a deep walk holds no more than the cache.
func (c *Cursor) nextStored(ctx context.Context) (Entry, bool, error) {
	parts, err := c.t.parts(ctx, c.dir)
	for ; c.part < len(parts); c.part, c.next = c.part+1, 0 {
		nodes, err := c.t.nodes(ctx, c.dir, parts[c.part])
		if err != nil {
			return Entry{}, false, err
		}
		if c.next == len(nodes) {
			continue
		}
		e := c.dir.child(nodes[c.next])
		if e.Name <= c.last {
			return Entry{}, false, fmt.Errorf("%w: parts of a directory out of order", snapshot.ErrTree)
		}
		c.next, c.last = c.next+1, e.Name
		return e, true, nil
	}
	return Entry{}, false, err
}
