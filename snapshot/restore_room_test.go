package snapshot

import (
	"maps"
	"os"
	"strings"
	"testing"
)

func TestADryRunCountsTheRoomThatItNeeds(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	root := m.tree(t, m.file(t, "a", make([]byte, 100)), m.file(t, "b", make([]byte, 50)), m.file(t, "c", make([]byte, 7)))
	putFile(t, dir+"/a", strings.Repeat("x", 90))
	putFile(t, dir+"/b", strings.Repeat("x", 40))
	for target, want := range map[string]int64{dir + "/new/folder": 157, dir: 10 + 10 + 7 + 90} {
		r := Restorer{Source: m.source(), Options: RestoreOptions{Target: target, DryRun: true, Overwrite: IfChanged}}
		if sum, err := r.Restore(t.Context(), root, ""); err != nil || !maps.Equal(sum.Room, map[string]int64{dir: want}) {
			t.Errorf("%s: %v, %v", target, sum.Room, err)
		}
	}
}

func TestALinkInTheWayIsCalledALink(t *testing.T) {
	m, source, target := newMemStore(), t.TempDir(), t.TempDir()
	putFile(t, source+"/uploads/photo", "photo")
	if err := os.Symlink(t.TempDir(), target+"/uploads"); err != nil {
		t.Skip(err)
	}
	root, _ := archive(t, m, ArchiveOptions{}, source)
	r := Restorer{Source: m.source(), Options: RestoreOptions{Target: target}}
	if sum, err := r.Restore(t.Context(), root, PathIn(source)); err != nil || sum.Failed != 1 || !strings.Contains(sum.Failures[0].Err.Error(), `a link to "`) {
		t.Errorf("%+v, %v", sum, err)
	}
}
