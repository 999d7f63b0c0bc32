package snapshot_test

import (
	"context"
	"errors"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

type treeCounter struct {
	snapshot.Source
	read map[seal.ChunkID]bool
}

func (c treeCounter) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	c.read[id] = true
	return c.Source.Tree(ctx, id)
}

func TestFindReadsFewPartsOfALargeDirectory(t *testing.T) {
	m := snapshottest.NewMemStore()
	top := m.PutTree(t, snapshottest.Numbered(12000)...)
	tree, err := snapshot.ParseTree(m.Trees[top])
	if err != nil || len(tree.Parts) < 20 {
		t.Fatalf("%d parts: %v", len(tree.Parts), err)
	}
	for _, id := range tree.Parts {
		part, _ := snapshot.ParseTree(m.Trees[id])
		for _, n := range []snapshot.Node{part.Nodes[0], part.Nodes[len(part.Nodes)-1]} {
			name, src := string(n.Name), treeCounter{m.Source(), map[seal.ChunkID]bool{}}
			if got, err := snapshot.Find(t.Context(), src, top, name); err != nil || string(got.Name) != name || len(src.read) > 8 {
				t.Fatalf("%s: %v, after %d objects", name, err, len(src.read))
			}
			if _, err := snapshot.Find(t.Context(), src, top, name+"!"); !errors.Is(err, snapshot.ErrNotFound) {
				t.Fatalf("after %s: %v", name, err)
			}
		}
	}
}
