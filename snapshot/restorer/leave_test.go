package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Two snapshots go into one folder, the newest first, and replace nothing. What is out of reach of
// the newest, a file or a folder, is not taken from the older one, and is there when it is back.
func TestOlderVersionsTakeNoPlace(t *testing.T) {
	m := snapshottest.NewMemStore()
	rootOf := func(version string) seal.ChunkID {
		in := m.PutTree(t, m.PutFile(t, "inner", []byte("inner "+version)))
		return m.PutTree(t, snapshot.Node{Name: []byte("dir"), Type: snapshot.Dir, Mode: 0o755, Tree: in}, m.PutFile(t, "file", []byte(version)), m.PutFile(t, "other", []byte("other")))
	}
	older, newest := rootOf("old"), rootOf("new")
	data := snapshottest.Find(t, m, newest, "/file").Content
	folder := snapshottest.Find(t, m, newest, "/dir").Tree
	tree := m.Trees[folder]
	delete(m.Trees, folder)
	m.FailChunk = func(id seal.ChunkID) error {
		if id == snapshot.RowAt(data, 0).ID {
			return errors.New("out of reach")
		}
		return nil
	}
	leave := map[string]bool{}
	o := Options{Target: t.TempDir(), Overwrite: Never}
	first := o
	first.Progress = func(e snapshot.Event) {
		if e.Action == snapshot.Failed {
			leave[e.Path] = true
		}
	}
	r := Restorer{Source: m.Source(), Options: first}
	if sum, err := r.Restore(t.Context(), newest, "/"); err != nil || sum.Failed != 2 {
		t.Fatalf("%+v %v", sum, err)
	}
	second := o
	second.Leave = leave
	restore(t, m, older, "/", second)
	m.FailChunk, m.Trees[folder] = nil, tree
	restore(t, m, newest, "/", o)
	for name, want := range map[string]string{"file": "new", "dir/inner": "inner new", "other": "other"} {
		if got, err := os.ReadFile(filepath.Join(o.Target, name)); err != nil || string(got) != want {
			t.Errorf("%s: %q %v", name, got, err)
		}
	}
}
