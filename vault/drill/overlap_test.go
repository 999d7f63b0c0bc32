package drill

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger"
	"holdfast/vault/snapshot"
)

func TestScratchDrillReadsWhatANewerSourceDeleted(t *testing.T) {
	s := newShop(t)
	top := s.tree
	s.tree = filepath.Join(top, "db")
	folder, journal := filepath.Join(s.tree, "old"), filepath.Join(s.tree, "journal")
	must(t, os.MkdirAll(folder, 0o700))
	large := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{1}).Read(large)
	s.backup(t, map[string]string{"old/large": string(large), "journal": string(large)})
	must(t, os.RemoveAll(folder))
	must(t, os.Remove(journal))
	s.tree = top
	s.backup(t, map[string]string{"db/orders": "bread"})

	p := Plan{Scratch: t.TempDir(), Command: func(_ context.Context, dir string) error {
		written, err := filepath.Glob(filepath.Join(dir, "*", snapshot.PathIn(top), "db", "*"))
		if len(written) != 1 {
			t.Errorf("the command gets %q, want only orders", written)
		}
		return err
	}}
	if out, _ := s.run(t, p, ledger.DrillPassed); out.Files != out.TotalFiles {
		t.Errorf("%d of %d files were read", out.Files, out.TotalFiles)
	}
	for _, path := range s.largeShards(t) {
		must(t, os.Remove(path))
	}
	s.run(t, Plan{}, ledger.DrillData)
	if out, _ := s.run(t, p, ledger.DrillData); out.Failed != 2 {
		t.Errorf("want both deleted files: %+v", out.Failures)
	}
}
