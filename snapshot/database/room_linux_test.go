package database_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"holdfast/internal/system/diskspace"
	"holdfast/snapshot/database"
)

func TestCopiesLeaveRoomAndTakeTurns(t *testing.T) {
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=10m"); err != nil {
		t.Skipf("cannot mount a small disk: %v", err)
	}
	defer syscall.Unmount(disk, syscall.MNT_DETACH)
	folder := database.Folder{Path: disk}
	c, path := open(t, "wal")
	run(t, c, "PRAGMA wal_autocheckpoint=0; INSERT INTO t(b) VALUES (zeroblob(5000000))")
	var copies sync.WaitGroup
	for range 4 {
		copies.Go(func() {
			if _, done, err := folder.Copy(t.Context(), path, must(os.Stat(path))); err != nil {
				t.Errorf("a copy that fits alone: %v", err)
			} else {
				done()
			}
		})
	}
	copies.Wait()

	run(t, c, "INSERT INTO t(b) VALUES (zeroblob(4500000))")
	if _, _, err := folder.Copy(t.Context(), path, must(os.Stat(path))); err == nil || !strings.Contains(err.Error(), "must stay free") {
		t.Errorf("a copy that barely fits: %v", err)
	}
	err := database.Duplicate(strings.NewReader(""), path, filepath.Join(disk, "db"))
	if free := diskspace.Free(disk); !errors.Is(err, syscall.ENOSPC) || free < 2<<20 {
		t.Errorf("%d bytes are left: %v", free, err)
	}
}
