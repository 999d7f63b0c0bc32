//go:build slow

package nights

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
	"holdfast/vault/backuprun"
)

func TestRestoreWithAFullCacheDisk(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=16m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(disk, syscall.MNT_DETACH) }) // the removal of the folder reports a failure
	s, id := newShop(t, 1<<20, seeded.Seed(t), backuprun.SmallChunksOn), ""
	for range 5 {
		id, _ = s.night()
	}
	s.Home.Cache = filepath.Join(disk, "cache")
	s.must(s.Synced().Close())
	if err := os.WriteFile(filepath.Join(disk, "filler"), make([]byte, 16<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	s.Restore(id, s.dir)
}
