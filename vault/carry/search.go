package carry

import (
	"context"
	"slices"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// uncounted is how many more nodes a tree may have than its snapshot says: a checkpoint's counts are approximate.
const uncounted = 1 << 20

// mostNodes bounds the walk of a snapshot.
func mostNodes(snap catalog.Snapshot) int64 {
	stats := snap.Info.Stats
	return stats.Files + stats.Dirs + stats.Others + uncounted
}

func rootOf(v *catalog.View) snapshot.Folder {
	return snapshot.Folder{Source: v, Tree: v.Snapshot.Info.Root}
}

// foldView sums up an open snapshot.
func foldView[V any](ctx context.Context, v *catalog.View, f snapshot.Fold[V]) (V, error) {
	return f.Run(ctx, rootOf(v), mostNodes(v.Snapshot))
}

// mayMatchIn is false for a folder in which nothing is excluded at any depth.
func mayMatchIn(exclude *snapshot.Matcher, folder string) bool {
	return exclude.Excludes(folder) || exclude.Below(folder)
}

// Lister lists the chunks of many snapshots, and leaves out what it remembers to have listed. The zero value is ready.
type Lister struct {
	parts snapshot.Once[struct{}]
	lists snapshot.Memo[seal.ChunkID, struct{}]
}

// Chunks calls f with the tree objects and data chunks of a snapshot, some more than once. After an error the Lister
// must not be used again.
func (l *Lister) Chunks(ctx context.Context, v *catalog.View, f func(seal.Kind, seal.ChunkID) error) error {
	l.lists.Room = snapshot.UsualRoom()
	_, err := foldView(ctx, v, snapshot.Fold[struct{}]{
		Once:   &l.parts,
		Object: func(_ *struct{}, id seal.ChunkID) error { return f(seal.KindTree, id) },
		Node: func(_ *struct{}, _ string, n *snapshot.Node) error {
			if len(n.List) > 0 {
				n = n.WithLists(l.isNewList)
			}
			return eachObject(ctx, v, n, f)
		},
	})
	return err
}

func (l *Lister) isNewList(id seal.ChunkID) bool {
	_, isKnown := l.lists.Get(id)
	l.lists.Put(id, struct{}{}, 0, 1)
	return !isKnown
}

// eachObject calls f with the chunk lists of a node, and then with its data chunks.
func eachObject(ctx context.Context, src snapshot.Source, n *snapshot.Node, f func(seal.Kind, seal.ChunkID) error) error {
	for _, id := range n.Lists() {
		if err := f(seal.KindTree, id); err != nil {
			return err
		}
	}
	return eachChunk(ctx, src, n, func(id seal.ChunkID) error { return f(seal.KindData, id) })
}

// eachChunk calls f with the data chunks of a node. A chunk list that repeats is read once.
func eachChunk(ctx context.Context, src snapshot.Source, n *snapshot.Node, f func(seal.ChunkID) error) error {
	if len(n.List) > 0 {
		seen := map[seal.ChunkID]int{}
		n = n.WithLists(func(id seal.ChunkID) bool { seen[id]++; return seen[id] == 1 })
	}
	return snapshot.Rows(ctx, src, n, func(rows []byte) error {
		for row := range slices.Chunk(rows, snapshot.RowSize) {
			if err := f(snapshot.RowAt(row, 0).ID); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}
