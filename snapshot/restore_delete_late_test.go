package snapshot

import (
	"errors"
	"os"
	"runtime"
	"testing"
	"time"

	"holdfast/seal"
)

// What the snapshot does not have is deleted when everything else is in its place, and stays if
// anything is missing: it may be all that is left of that.
func TestDeleteComesLast(t *testing.T) {
	m := newMemStore()
	data := m.file(t, "z", []byte("data"))
	other := m.tree(t, m.file(t, "a", []byte("a")))
	root := m.tree(t, Node{Name: []byte("shop"), Type: Dir, Mode: 0o755, MTime: Time{1_600_000_000, 0}, Tree: other}, data)
	for _, missing := range []bool{true, false} {
		target := t.TempDir()
		putFile(t, target+"/shop/a.old", "x")
		putFile(t, target+"/z.old", "x")
		o := RestoreOptions{Target: target, Delete: true, Sync: true}
		o.Progress = func(e Event) {
			if _, err := os.Lstat(target + "/z"); e.Action == Deleted && !o.DryRun && err != nil {
				t.Errorf("%s is gone before z is there", e.Path)
			}
		}
		m.failChunk = func(id seal.ChunkID) error {
			if missing && id == RowAt(data.Content, 0).ID {
				return errors.New("out of reach")
			}
			return nil
		}
		for _, dry := range []bool{true, false} {
			o.DryRun = dry
			r := Restorer{Source: m.source(), Options: o}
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
	m := newMemStore()
	root := m.tree(t, Node{Name: []byte("mod"), Type: Dir, Mode: 0o555, Tree: m.tree(t, m.file(t, "a", []byte("a")))})
	target := t.TempDir()
	putFile(t, target+"/mod/old", "x")
	t.Cleanup(func() { os.Chmod(target+"/mod", 0o700) })
	if sum := restore(t, m, root, "", RestoreOptions{Target: target, Delete: true}); sum.Deleted != 1 {
		t.Errorf("%+v", sum)
	}
	if info, err := os.Stat(target + "/mod"); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o555 {
		t.Errorf("%v %v", info, err)
	}
}
