package snapshot_test

import (
	"context"
	"testing"

	"holdfast/chunker"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func equalRows(count int, length int64) (rows []byte) {
	for i := range count {
		rows = snapshot.AppendRow(rows, snapshot.Row{ID: seal.ChunkID{1, byte(i)}, Length: length})
	}
	return rows
}

func TestOnlyManyPiecesGoIntoAList(t *testing.T) {
	for _, c := range []struct {
		count    int
		length   int64
		isListed bool
	}{{16, 4096, false}, {17, 4096, true}, {snapshot.MaxRows, chunker.MinSize, false}, {snapshot.MaxRows + 1, chunker.MinSize, true}} {
		var n snapshot.Node
		if err := n.SetRowsApart(t.Context(), snapshottest.NewMemStore(), equalRows(c.count, c.length)); err != nil || (len(n.List) > 0) != c.isListed {
			t.Errorf("%+v: a list of %d bytes, %v", c, len(n.List), err)
		}
	}
}

// storeWithAll has every chunk.
type storeWithAll struct{ *snapshottest.MemStore }

func (storeWithAll) Reuse(kind seal.Kind, _ seal.ChunkID) (snapshot.Home, bool) {
	return snapshot.Home{}, kind == seal.KindData
}

func (storeWithAll) Keep(snapshot.Home) bool { return true }

// Compaction wants the same root, so each file must keep its rows where they are.
func TestCopyKeepsBothFormsOfPieces(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for i, set := range []func(*snapshot.Node, context.Context, snapshot.Sink, []byte) error{(*snapshot.Node).SetRows, (*snapshot.Node).SetRowsApart} {
		n := snapshot.Node{Name: []byte{'a' + byte(i)}, Type: snapshot.File, Size: 100 * 4096}
		if err := set(&n, t.Context(), m, equalRows(100, 4096)); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, n)
	}
	root := m.PutTree(t, nodes...)
	got, _, err := snapshot.Copier{From: m.Source(), To: storeWithAll{m}, SameKeys: true}.Copy(t.Context(), root)
	if err != nil || got != root {
		t.Errorf("the copy has another root: %v", err)
	}
}
