package restorer

import (
	"errors"
	"os"
	"runtime"
	"testing"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// What the snapshot does not have is deleted when everything else is in its place, and stays if
// anything is missing: it may be all that is left of that.
func TestDeleteComesLast(t *testing.T) {
	m := snapshottest.NewMemStore()
	data := m.PutFile(t, "z", []byte("data"))
	other := m.PutTree(t, m.PutFile(t, "a", []byte("a")))
	root := m.PutTree(t, snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Mode: 0o755, MTime: snapshot.Time{1_600_000_000, 0}, Tree: other}, data)
	for _, missing := range []bool{true, false} {
		target := t.TempDir()
		snapshottest.PutFile(t, target+"/shop/a.old", "x")
		snapshottest.PutFile(t, target+"/z.old", "x")
		o := Options{Target: target, Delete: true, Sync: true}
		o.Progress = func(e snapshot.Event) {
			if _, err := os.Lstat(target + "/z"); e.Action == snapshot.Deleted && !o.DryRun && err != nil {
				t.Errorf("%s is gone before z is there", e.Path)
			}
		}
		m.FailChunk = func(id seal.ChunkID) error {
			if missing && id == snapshot.RowAt(data.Content, 0).ID {
				return errors.New("out of reach")
			}
			return nil
		}
		for _, dry := range []bool{true, false} {
			o.DryRun = dry
			r := Restorer{Source: m.Source(), Options: o}
			sum, err := r.Restore(t.Context(), root, "")
			if stays := missing && !dry; err != nil || stays != (sum.Undeleted == 2) || stays == (sum.Deleted == 2) {
				t.Errorf("missing %v, dry run %v: %+v %v", missing, dry, sum, err)
			}
		}
		if _, err := os.Lstat(target + "/shop/a.old"); (err == nil) != missing {
			t.Errorf("missing %v: %v", missing, err)
		}
		if info, err := os.Stat(target + "/shop"); err != nil || !info.ModTime().Equal(time.Unix(1_600_000_000, 0)) {
			t.Errorf("the folder's time: %v %v", info.ModTime(), err)
		}
	}
}

// A folder that is read-only in the snapshot loses what it has besides, and is read-only then.
func TestDeleteInReadOnlyFolder(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, snapshot.Node{Name: []byte("mod"), Type: snapshot.Dir, Mode: 0o555, Tree: m.PutTree(t, m.PutFile(t, "a", []byte("a")))})
	target := t.TempDir()
	snapshottest.PutFile(t, target+"/mod/old", "x")
	t.Cleanup(func() { os.Chmod(target+"/mod", 0o700) })
	if sum := restore(t, m, root, "", Options{Target: target, Delete: true}); sum.Deleted != 1 {
		t.Errorf("%+v", sum)
	}
	if info, err := os.Stat(target + "/mod"); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o555 {
		t.Errorf("%v %v", info, err)
	}
}
