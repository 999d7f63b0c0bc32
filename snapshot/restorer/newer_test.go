package restorer

import (
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestNewerFileReplacedByFolderIsCounted(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, snapshot.Node{Name: []byte("notes"), Type: snapshot.Dir, Mode: 0o700, Tree: m.PutTree(t, m.PutFile(t, "a", []byte("old")))})
	for _, dry := range []bool{true, false} {
		r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir(), Overwrite: Always, DryRun: dry}}
		snapshottest.PutFile(t, filepath.Join(r.Options.Target, "notes"), "new")
		if sum, err := r.Restore(t.Context(), root, ""); err != nil || sum.Newer != 1 || sum.NewerPath != r.Options.Target+"/notes" {
			t.Errorf("dry run %t: %d newer, %q, %v", dry, sum.Newer, sum.NewerPath, err)
		}
	}
}
