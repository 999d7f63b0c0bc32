//go:build slow

package backuprun

import (
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// A file that is read again may get a chunk list in the place of its own rows. That is no edit.
func TestSumIsTheSameInBothForms(t *testing.T) {
	var rows []byte
	for i := range 100 {
		rows = snapshot.AppendRow(rows, snapshot.Row{ID: seal.ChunkID{byte(i)}, Length: 4096})
	}
	m, listed := snapshottest.NewMemStore(), &snapshot.Node{}
	if err := listed.SetRowsApart(t.Context(), m, rows); err != nil || len(listed.List) == 0 {
		t.Fatalf("no list: %v", err)
	}
	var stored, recounted contentSums
	stored.note(listed, rows)
	recounted.read(t.Context(), m.Source(), listed)
	if want := stored.of(&snapshot.Node{Content: rows}); stored.of(listed) != want || recounted.of(listed) != want {
		t.Error("the list has another sum than its rows")
	}
}
