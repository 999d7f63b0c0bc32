//go:build slow

package volume

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/store/probe"
)

// A full disk gives up its reserve, and gets one again when there is room.
func TestReserveIsGivenUp(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	reserve := filepath.Join(dir, probe.ReserveName)
	v := NewProbes(slog.New(slog.DiscardHandler))
	v.probeAll(t.Context(), []string{dir})
	if hasEntries(dir) {
		t.Error("a reserve was made where no volume is, as in the place of a disk that is not mounted")
	}
	must(t, os.WriteFile(filepath.Join(dir, disk.MarkerName), nil, 0o600))
	v.reserve(dir)
	if !hasEntries(reserve) {
		t.Fatal("there is none")
	}
	v.probes[dir] = probe.NewProbe(func() error {
		if hasEntries(reserve) {
			return &fs.PathError{Op: "write", Path: dir, Err: syscall.ENOSPC}
		}
		return nil
	})
	must(t, v.ready(dir))
	if hasEntries(reserve) || v.Fault(dir) != nil {
		t.Errorf("it was kept: %v", v.Fault(dir))
	}
	v.probes[dir] = probe.NewProbe(func() error { return nil })
	v.probeAll(t.Context(), []string{dir})
	if !hasEntries(reserve) {
		t.Error("it was not made again")
	}
	// Without a reserve a full disk is opened all the same; a read-only one is not.
	for errno, opens := range map[syscall.Errno]bool{syscall.ENOSPC: true, syscall.EROFS: false} {
		must(t, os.RemoveAll(reserve))
		v.probes[dir] = probe.NewProbe(func() error { return errno })
		if err := v.ready(dir); (err == nil) != opens || err != nil && !errors.Is(err, store.ErrPaused) {
			t.Errorf("%v: %v", errno, err)
		}
	}
}

func hasEntries(folder string) bool {
	entries, err := os.ReadDir(folder)
	return len(entries) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist)
}
