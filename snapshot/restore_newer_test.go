package snapshot

import (
	"path/filepath"
	"testing"
)

func TestNewerFileReplacedByFolderIsCounted(t *testing.T) {
	m := newMemStore()
	root := m.tree(t, Node{Name: []byte("notes"), Type: Dir, Mode: 0o700, Tree: m.tree(t, m.file(t, "a", []byte("old")))})
	for _, dry := range []bool{true, false} {
		r := Restorer{Source: m.source(), Options: RestoreOptions{Target: t.TempDir(), Overwrite: Always, DryRun: dry}}
		putFile(t, filepath.Join(r.Options.Target, "notes"), "new")
		if sum, err := r.Restore(t.Context(), root, ""); err != nil || sum.Newer != 1 || sum.NewerPath != "/notes" {
			t.Errorf("dry run %t: %d newer, %q, %v", dry, sum.Newer, sum.NewerPath, err)
		}
	}
}
