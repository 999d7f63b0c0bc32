package restorer

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// A restore that is killed while it writes a file leaves folders that the next run keeps as they
// are: those that only lead to what was backed up, a target that it has made, and with Never all.
// They have their own modes by then.
func TestKilledRestoreLeavesModes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no modes here")
	}
	m := snapshottest.NewMemStore()
	folder := func(name string, nodes ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, UID: int64(os.Geteuid()), GID: int64(os.Getegid()), Tree: m.PutTree(t, nodes...)}
	}
	root := m.PutTree(t, folder("srv", folder("shop", m.PutFile(t, "a", []byte("a")))))
	for _, c := range []struct {
		sub  string
		when Overwrite
		want []string
	}{
		{"", IfChanged, []string{"srv"}},
		{"", Never, []string{"srv", "srv/shop"}},
		{"/srv", IfChanged, []string{"."}},
		{"/srv/shop", IfChanged, []string{"."}},
	} {
		target, looked := filepath.Join(t.TempDir(), "new"), false
		sum := restore(t, m, root, c.sub, Options{Target: target, Paths: []string{"/srv/shop"}, Overwrite: c.when, Progress: func(e snapshot.Event) {
			if e.Action != snapshot.Started {
				return
			}
			looked = true
			for _, name := range c.want {
				if info, err := os.Stat(filepath.Join(target, name)); err != nil || info.Mode().Perm() != 0o755 {
					t.Errorf("%q, %v: %s: %v %v", c.sub, c.when, name, info, err)
				}
			}
		}})
		if !looked || sum.Files != 1 {
			t.Errorf("%q: nothing was restored: %+v", c.sub, sum)
		}
	}
}
