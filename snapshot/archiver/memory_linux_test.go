package archiver

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot/snapshottest"
)

// What a program keeps in memory, as a database's or a converter's temporary files, comes and goes:
// a file system of that kind is mounted and empty on most nights, and no disk is missing.
func TestEmptyMemoryIsNoMissingDisk(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "notes"), "text")
	for _, kind := range []string{"tmpfs", "ramfs"} {
		at := filepath.Join(dir, kind)
		snapshottest.PutFile(t, filepath.Join(at, "under"), "the folder that it is mounted on")
		if err := unix.Mount("none", at, kind, 0, ""); err != nil {
			t.Skip("mount:", err)
		}
		defer unix.Unmount(at, unix.MNT_DETACH)
	}
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{WasMounted: func(path string) bool { return path != dir }}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
		t.Fatal(err)
	}
	if _, gone := a.Mounted(); gone != nil {
		t.Errorf("missed: %q", gone)
	}
}
