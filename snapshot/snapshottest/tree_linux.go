package snapshottest

import (
	"path/filepath"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
)

// TreeAt stores a node at an absolute path, below folders that are like the given one.
func (m *MemStore) TreeAt(t *testing.T, dir string, like, n snapshot.Node) seal.ChunkID {
	for ; dir != "/"; dir = filepath.Dir(dir) {
		like.Name, like.Type, like.Tree = []byte(filepath.Base(dir)), snapshot.Dir, m.PutTree(t, n)
		n = like
	}
	return m.PutTree(t, n)
}
