package snapshot

import (
	"context"
	"iter"

	"holdfast/seal"
)

// MaxLevels is how deep directories may be nested in a tree that is written.
const MaxLevels = MaxDepth - 1

// SetContent makes a file's node name what a Sink has stored. A large file's chunk lists go into sink.
func (n *Node) SetContent(ctx context.Context, sink Sink, c Content) error {
	n.Size, n.Extents = c.Size, nil
	return n.SetRows(ctx, sink, c.Rows)
}

// StoreDirectory stores nodes that come from no file system, and returns their tree object. Nodes
// that are invalid, or not in the order of their names, are an ErrTree.
func StoreDirectory(ctx context.Context, sink Sink, nodes []Node) (seal.ChunkID, error) {
	return StoreNodes(ctx, sink, func(yield func(*Node, error) bool) {
		for i := range nodes {
			if !yield(&nodes[i], nil) {
				return
			}
		}
	})
}

// StoreNodes is StoreDirectory for more nodes than fit into memory. It returns the first error that is yielded.
func StoreNodes(ctx context.Context, sink Sink, nodes iter.Seq2[*Node, error]) (seal.ChunkID, error) {
	w := DirWriter{sink: sink}
	for n, err := range nodes {
		if err == nil {
			err = n.Validate()
		}
		if err == nil {
			err = w.Add(ctx, n)
		}
		if err != nil {
			return seal.ChunkID{}, err
		}
	}
	return w.Close(ctx)
}
