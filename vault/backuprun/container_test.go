//go:build slow

package backuprun_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// Each night's container has a new name, and gets its profile from the image.
func TestPathInANewContainer(t *testing.T) {
	t.Parallel()
	s, disk := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)).Synced(), t.TempDir()
	photo := filepath.Join(disk, "photo")
	_, err := s.Begin(t.Context())
	if err := errors.Join(err, os.WriteFile(photo, []byte("text"), 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"full", "missed", "missed again", "allowed", "quiet"} {
		r := backuprun.BackupAs(t, s, name, backuprun.Backup{Paths: []string{disk}, AllowEmpty: name == "allowed"})
		if (r.Outcome() == backuprun.OutcomeEmptied) != strings.HasPrefix(name, "missed") {
			t.Errorf("%s: the outcome is %q", name, r.Outcome())
		}
		if err := os.RemoveAll(photo); err != nil {
			t.Fatal(err)
		}
	}
}
