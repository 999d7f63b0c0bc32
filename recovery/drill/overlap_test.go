//go:build slow

package drill

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/drillbook"
)

func TestScratchDrillReadsWhatANewerSourceDeleted(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	top := s.tree
	s.tree = filepath.Join(top, "db")
	folder, journal := filepath.Join(s.tree, "old"), filepath.Join(s.tree, "journal")
	must(t, os.MkdirAll(folder, 0o700))
	large := make([]byte, 1<<20)
	rand.NewChaCha8([32]byte{1}).Read(large)
	s.backup(t, map[string]string{"old/large": string(large), "journal": string(large), "orders": ""})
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

func TestFailedFileIsRetriedInACarriedSnapshot(t *testing.T) {
	effort.Slow(t)
	s := newShop(t)
	s.enrol(t, "till").backup(t, map[string]string{"sales": "rolls"})
	before, _ := s.run(t, Plan{}, ledger.DrillPassed)
	var carried catalog.Snapshot
	s.session(t, func(v *vault.Session) error {
		_, err := v.Begin(t.Context())
		must(t, err)
		view, err := v.Catalog.Read(t.Context(), before.Snapshots[0], nil)
		must(t, err)
		defer view.Close()
		made, err := backuprun.Run(t.Context(), v, backuprun.Backup{Carry: backuprun.CarryOf(view, snapshot.Rewritten, snapshot.Copier{})})
		must(t, err)
		carried, err = v.Catalog.Open(t.Context(), made.Final.Link)
		return err
	})
	if after, _ := s.run(t, Plan{}, ledger.DrillPassed); len(after.Snapshots) != 1 || after.Snapshots[0].ID() != before.Snapshots[0].ID() {
		t.Error("the drill read the rewrite, although the original is not deleted")
	}
	foreign := catalog.Snapshot{Link: carried.Link, Info: carried.Info} // as guardians and other devices see it
	for noted, id := range map[string]drillbook.FileID{
		"in the original":       idOn(before.Snapshots[0].Maker(), "/f"),
		"by its path":           fileID("/f"),
		"by an earlier version": idOn(carried.Link.Entry.Lane, "/f"),
	} {
		if !failedBefore(map[drillbook.FileID]bool{id: true}, carried, "/f") {
			t.Errorf("a failure noted %s is not retried", noted)
		}
		if !failedBefore(map[drillbook.FileID]bool{id: true}, foreign, "/f") {
			t.Errorf("a failure noted %s is retried only with the carrier's key", noted)
		}
	}
}
