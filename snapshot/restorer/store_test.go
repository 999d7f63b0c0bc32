package restorer

import (
	"fmt"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

func Check(kind seal.Kind, id seal.ChunkID, p []byte) error {
	if snapshottest.ID(kind, p) != id {
		return fmt.Errorf("chunk %s does not match", id)
	}
	return nil
}

// archive stores paths and fails the test if anything is wrong.
func archive(t testing.TB, m *snapshottest.MemStore, o archiver.Options, paths ...string) (seal.ChunkID, snapshot.Stats) {
	t.Helper()
	a := archiver.Archiver{Sink: m, Options: o}
	root, stats, unread, err := a.Paths(t.Context(), paths)
	if err != nil {
		t.Fatal(err)
	}
	if len(unread) != 0 {
		t.Fatalf("unread: %v", unread)
	}
	return root, stats
}

// restore restores and fails the test if anything is wrong.
func restore(t testing.TB, m *snapshottest.MemStore, root seal.ChunkID, subpath string, o Options) Summary {
	t.Helper()
	r := Restorer{Source: m.Source(), Options: o}
	sum, err := r.Restore(t.Context(), root, subpath)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range sum.Failures {
		t.Errorf("%s: %v", f.Path, f.Err)
	}
	return sum
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
