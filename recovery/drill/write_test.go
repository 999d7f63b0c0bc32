//go:build slow

package drill

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

func TestNextSampleIncludesAnUnwrittenFile(t *testing.T) {
	s := newShop(t)
	files := map[string]string{"orders": "bread", "stock": "flour"}
	s.backup(t, files)
	s.Plan = Plan{Sample: 1, Scratch: t.TempDir()}
	first, _ := s.run(t, s.Plan, ledger.DrillPassed)
	host, tree := catalog.HostFolders(first.Snapshots, first.Snapshots)[0], snapshot.PathIn(s.tree)
	s.Progress = func(*Progress) func() {
		dirs, err := os.ReadDir(s.Scratch)
		must(t, err)
		for name := range files {
			must(t, os.MkdirAll(filepath.Join(s.Scratch, dirs[0].Name(), host, tree, name, "in the way"), 0o700))
		}
		return func() {}
	}
	if out, err := s.Run(t.Context()); out.Result != ledger.DrillScratch {
		t.Fatalf("%q: %v", out.Result, err)
	}
	if out, _ := s.run(t, s.Plan, ledger.DrillPassed); out.Files != 2 {
		t.Errorf("%d files ended the alarm, want the failed one and another", out.Files)
	}
}

func TestNextSampleIncludesTheFileOfAnUnwrittenFolder(t *testing.T) {
	s := newShop(t)
	s.backup(t, map[string]string{"orders": "bread", "stock": "flour"})
	s.Plan = Plan{Sample: 1, Scratch: t.TempDir()}
	first, _ := s.run(t, s.Plan, ledger.DrillPassed)
	s.Progress = func(*Progress) func() {
		dirs, err := os.ReadDir(s.Scratch)
		must(t, err)
		folder := filepath.Join(s.Scratch, dirs[0].Name(), catalog.HostFolders(first.Snapshots, first.Snapshots)[0], snapshot.PathIn(s.tree))
		must(t, os.MkdirAll(filepath.Dir(folder), 0o700))
		must(t, os.Symlink(t.TempDir(), folder))
		return func() {}
	}
	if out, err := s.Run(t.Context()); !out.Result.Failed() {
		t.Fatalf("%q: %v", out.Result, err)
	}
	if out, _ := s.run(t, s.Plan, ledger.DrillPassed); out.Files != 2 {
		t.Errorf("%d files ended the alarm, want the failed one and another", out.Files)
	}
}
