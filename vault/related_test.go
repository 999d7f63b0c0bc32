//go:build slow

package vault_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// TestOtherPathsEachNight: what has not changed is not read again when a list names other files
// than the night before, or a job is given one more folder.
func TestOtherPathsEachNight(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	dir := t.TempDir()
	file := func(i int) string { return filepath.Join(dir, "shop", fmt.Sprint(i%2), fmt.Sprint(i)) }
	for i := range 6 {
		if err := os.MkdirAll(filepath.Dir(file(i)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file(i), []byte(file(i)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	untilSettled()
	for _, night := range []struct {
		name    string
		paths   []string
		skipped int64
	}{
		{"a list", []string{file(0), file(1), file(2)}, 0},
		{"another one", []string{file(1), file(2), file(3)}, 2},
		{"their folder, and one more", []string{filepath.Join(dir, "shop"), filepath.Join(dir, "new")}, 4},
	} {
		counted := &snapshot.Counters{}
		r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: night.paths, Archive: archiver.Options{Counters: counted}}, nil)
		if err != nil {
			t.Fatal(night.name, err)
		}
		if got := counted.Skipped.Load(); got != night.skipped {
			t.Errorf("%s: %d of %d files are not read, not %d", night.name, got, r.Snapshot.Stats.Files, night.skipped)
		}
	}
}
