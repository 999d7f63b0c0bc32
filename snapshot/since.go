package snapshot

import (
	"cmp"
	"context"
	"reflect"

	"holdfast/seal"
)

// Since tells of each node under root that an earlier tree lacks, or has with other content or
// metadata. Before may be zero. Equal directories are not read.
func Since(ctx context.Context, src Source, before, root seal.ChunkID, tell func(path string, n *Node, existed bool)) error {
	previous := NewPrevious(src, before, Span{})
	var walk func(tree seal.ChunkID, dir string, level int) error
	walk = func(tree seal.ChunkID, dir string, level int) error {
		d, err := newDirReader(ctx, src, tree, level)
		for err == nil {
			var n, old *Node
			if n, err = d.read(ctx); isEnd(err) {
				return nil
			} else if err != nil {
				break
			}
			path := dir + "/" + string(n.Name)
			if before != (seal.ChunkID{}) {
				old = previous.find(ctx, split(path))
			}
			if !reflect.DeepEqual(old, n) {
				tell(path, n, old != nil && old.Type == n.Type)
			}
			if n.Type == Dir && (old == nil || old.Tree != n.Tree) {
				err = walk(n.Tree, path, level+1)
			}
		}
		return err
	}
	return cmp.Or(walk(root, "", 0), previous.Err())
}
