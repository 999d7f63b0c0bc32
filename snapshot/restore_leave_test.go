package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/seal"
)

// Two snapshots go into one folder, the newest first, and replace nothing. What is out of reach of
// the newest, a file or a folder, is not taken from the older one, and is there when it is back.
func TestOlderVersionsTakeNoPlace(t *testing.T) {
	m := newMemStore()
	snapshot := func(version string) seal.ChunkID {
		in := m.tree(t, m.file(t, "inner", []byte("inner "+version)))
		return m.tree(t, Node{Name: []byte("dir"), Type: Dir, Mode: 0o755, Tree: in}, m.file(t, "file", []byte(version)), m.file(t, "other", []byte("other")))
	}
	older, newest := snapshot("old"), snapshot("new")
	data := find(t, m, newest, "/file").Content
	folder := find(t, m, newest, "/dir").Tree
	tree := m.trees[folder]
	delete(m.trees, folder)
	m.failChunk = func(id seal.ChunkID) error {
		if id == RowAt(data, 0).ID {
			return errors.New("out of reach")
		}
		return nil
	}
	leave := map[string]bool{}
	o := RestoreOptions{Target: t.TempDir(), Overwrite: Never}
	first := o
	first.Progress = func(e Event) {
		if e.Action == Failed {
			leave[e.Path] = true
		}
	}
	r := Restorer{Source: m.source(), Options: first}
	if sum, err := r.Restore(t.Context(), newest, "/"); err != nil || sum.Failed != 2 {
		t.Fatalf("%+v %v", sum, err)
	}
	second := o
	second.Leave = leave
	restore(t, m, older, "/", second)
	m.failChunk, m.trees[folder] = nil, tree
	restore(t, m, newest, "/", o)
	for name, want := range map[string]string{"file": "new", "dir/inner": "inner new", "other": "other"} {
		if got, err := os.ReadFile(filepath.Join(o.Target, name)); err != nil || string(got) != want {
			t.Errorf("%s: %q %v", name, got, err)
		}
	}
}
