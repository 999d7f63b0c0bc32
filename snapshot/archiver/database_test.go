package archiver

import (
	"testing"

	"holdfast/snapshot"
)

func TestChangedFileIsNeverTakenForUnchanged(t *testing.T) {
	old := snapshot.Node{Type: snapshot.File, Size: 1, MTime: snapshot.Time{1, 1}}
	now, read := old, snapshot.Span{From: snapshot.Time{1000, 0}, To: snapshot.Time{1000, 0}}
	if !sameSince(&now, &old, read) {
		t.Fatal("the same file differs")
	}
	if old.Changed = true; sameSince(&now, &old, read) {
		t.Error("a database that could not be copied is not tried again")
	}
}
