//go:build slow

package restoring

import (
	"testing"

	"holdfast/cmd/holdfast/snaps"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// A list of files is told apart from the folder that it lies in, and from another list there: the
// latest of one does not stand for the others.
func TestListIsAnotherSource(t *testing.T) {
	of := func(source byte, within bool) catalog.Snapshot {
		s := catalog.Snapshot{Info: snapshot.Snapshot{Host: "web", Paths: [][]byte{[]byte("/srv")}, Within: within}}
		s.Link.Entry.Source = [16]byte{source}
		return s
	}
	folder, list, other := of(1, false), of(2, true), of(3, true)
	if sameSource(list, folder) || sameSource(list, other) || !sameSource(list, of(2, true)) || !sameSource(folder, of(1, false)) {
		t.Errorf("%q, %q", snaps.SourceText(folder), snaps.SourceText(list))
	}
}
