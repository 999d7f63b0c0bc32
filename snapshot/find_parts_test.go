package snapshot

import (
	"context"
	"errors"
	"testing"

	"holdfast/seal"
)

type treeCounter struct {
	Source
	read map[seal.ChunkID]bool
}

func (c treeCounter) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	c.read[id] = true
	return c.Source.Tree(ctx, id)
}

func TestFindReadsFewPartsOfALargeDirectory(t *testing.T) {
	m := newMemStore()
	top := m.tree(t, numbered(12000)...)
	tree, err := ParseTree(m.trees[top])
	if err != nil || len(tree.Parts) < 20 {
		t.Fatalf("%d parts: %v", len(tree.Parts), err)
	}
	for _, id := range tree.Parts {
		part, _ := ParseTree(m.trees[id])
		for _, n := range []Node{part.Nodes[0], part.Nodes[len(part.Nodes)-1]} {
			name, src := string(n.Name), treeCounter{m.source(), map[seal.ChunkID]bool{}}
			if got, err := Find(t.Context(), src, top, name); err != nil || string(got.Name) != name || len(src.read) > 8 {
				t.Fatalf("%s: %v, after %d objects", name, err, len(src.read))
			}
			if _, err := Find(t.Context(), src, top, name+"!"); !errors.Is(err, ErrNotFound) {
				t.Fatalf("after %s: %v", name, err)
			}
		}
	}
}
