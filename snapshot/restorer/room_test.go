package restorer

import (
	"maps"
	"os"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/snapshottest"
)

func TestADryRunCountsTheRoomThatItNeeds(t *testing.T) {
	m, dir := snapshottest.NewMemStore(), t.TempDir()
	root := m.PutTree(t, m.PutFile(t, "a", make([]byte, 100)), m.PutFile(t, "b", make([]byte, 50)), m.PutFile(t, "c", make([]byte, 7)))
	snapshottest.PutFile(t, dir+"/a", strings.Repeat("x", 90))
	snapshottest.PutFile(t, dir+"/b", strings.Repeat("x", 40))
	for target, want := range map[string]int64{dir + "/new/folder": 157, dir: 10 + 10 + 7 + 90} {
		r := Restorer{Source: m.Source(), Options: Options{Target: target, DryRun: true, Overwrite: IfChanged}}
		if sum, err := r.Restore(t.Context(), root, ""); err != nil || !maps.Equal(sum.Room, map[string]int64{dir: want}) {
			t.Errorf("%s: %v, %v", target, sum.Room, err)
		}
	}
}

func TestALinkInTheWayIsCalledALink(t *testing.T) {
	m, source, target := snapshottest.NewMemStore(), t.TempDir(), t.TempDir()
	snapshottest.PutFile(t, source+"/uploads/photo", "photo")
	if err := os.Symlink(t.TempDir(), target+"/uploads"); err != nil {
		t.Skip(err)
	}
	root, _ := archive(t, m, archiver.Options{}, source)
	r := Restorer{Source: m.Source(), Options: Options{Target: target}}
	if sum, err := r.Restore(t.Context(), root, snapshot.PathIn(source)); err != nil || sum.Failed != 1 || !strings.Contains(sum.Failures[0].Err.Error(), `a link to "`) {
		t.Errorf("%+v, %v", sum, err)
	}
}
