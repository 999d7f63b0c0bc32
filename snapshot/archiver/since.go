package archiver

import (
	"cmp"
	"context"
	"reflect"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/treepath"
)

// Since tells of each node under root that an earlier tree lacks, or has with other content or
// metadata. Before may be zero. Equal directories are not read.
func Since(ctx context.Context, src snapshot.Source, before, root seal.ChunkID, tell func(path string, n *snapshot.Node, existed bool)) error {
	previous := NewPrevious(src, before, snapshot.Span{})
	var walk func(tree seal.ChunkID, dir string, level int) error
	walk = func(tree seal.ChunkID, dir string, level int) error {
		d, err := snapshot.NewDirReader(ctx, src, tree, level)
		for err == nil {
			var n, old *snapshot.Node
			if n, err = d.Read(ctx); snapshot.IsEnd(err) {
				return nil
			} else if err != nil {
				break
			}
			path := dir + "/" + string(n.Name)
			if before != (seal.ChunkID{}) {
				old = previous.find(ctx, treepath.Split(path))
			}
			if !reflect.DeepEqual(old, n) {
				tell(path, n, old != nil && old.Type == n.Type)
			}
			if n.Type == snapshot.Dir && (old == nil || old.Tree != n.Tree) {
				err = walk(n.Tree, path, level+1)
			}
		}
		return err
	}
	return cmp.Or(walk(root, "", 0), previous.Err())
}
