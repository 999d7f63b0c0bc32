package restorer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// cutSource fails on one tree object with an error that wraps io.EOF, as a closed connection does.
type cutSource struct {
	snapshot.Source
	at seal.ChunkID
}

var errCut = fmt.Errorf("the holder is gone: %w", io.EOF)

func (s cutSource) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	if id == s.at {
		return nil, errCut
	}
	return s.Source.Tree(ctx, id)
}

// A directory does not end where its next part cannot be read.
func TestClosedConnectionEndsNoDirectory(t *testing.T) {
	m := snapshottest.NewMemStore()
	second := m.PutTree(t, m.PutFile(t, "b", []byte("b")))
	root := m.RawTree(t, snapshottest.PartsObject(1, []seal.ChunkID{m.PutTree(t, m.PutFile(t, "a", []byte("a"))), second}))
	src, target := cutSource{m.Source(), second}, t.TempDir()
	snapshottest.PutFile(t, filepath.Join(target, "b"), "b")
	r := Restorer{Source: src, Options: Options{Target: target, Delete: true}}
	if sum, err := r.Restore(t.Context(), root, "/"); !errors.Is(err, errCut) {
		t.Errorf("restore: %d failed, %d deleted, %v", sum.Failed, sum.Deleted, err)
	}
	snapshottest.WantFile(t, filepath.Join(target, "b"), "b")
	if err := snapshot.Tar(t.Context(), src, root, "/", io.Discard); !errors.Is(err, errCut) {
		t.Errorf("tar: %v", err)
	}
	if _, err := snapshot.Find(t.Context(), src, root, "/b"); !errors.Is(err, errCut) {
		t.Errorf("find: %v", err)
	}
}
