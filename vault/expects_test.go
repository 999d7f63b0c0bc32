//go:build slow

package vault_test

import (
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

func TestBackupExpectsTheLastTotals(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	tree := bigTree(t, 3)
	exclude, err := snapshot.NewMatcher([]string{"f001"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name   string
		backup backuprun.Backup
		files  int64
	}{
		{"a first backup", backuprun.Backup{}, 0},
		{"the next one", backuprun.Backup{}, 3},
		{"one that reads all files", backuprun.Backup{Force: true}, 3},
		{"a new exclusion", backuprun.Backup{Archive: archiver.Options{Exclude: exclude}}, 0},
		{"the same exclusion", backuprun.Backup{Archive: archiver.Options{Exclude: exclude}}, 2},
	} {
		b, told := step.backup, snapshot.Stats{Files: -1}
		b.Paths, b.Expects = []string{tree}, func(last snapshot.Stats) { told = last }
		if _, err := runBackup(m, t.Context(), b, nil); err != nil || told.Files != step.files {
			t.Errorf("%s expects %d files, not %d: %v", step.name, told.Files, step.files, err)
		}
	}
}
