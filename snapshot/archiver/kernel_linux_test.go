package archiver

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// What the kernel makes up, as /proc/kcore, which has no end, is stored only if it was named; its
// mount points are kept.
func TestKernelFileSystems(t *testing.T) {
	link := filepath.Join(t.TempDir(), "version")
	if err := os.Symlink("/proc/version", link); err != nil {
		t.Fatal(err)
	}
	m := snapshottest.NewMemStore()
	a := Archiver{Sink: m, Options: Options{Excludes: []func(string, *snapshot.Node) bool{
		func(path string, _ *snapshot.Node) bool { return path != "/proc" && !strings.HasPrefix(path, "/proc/") },
	}}}
	root, stats, unread, err := a.Paths(t.Context(), []string{"/", "/proc/sys/kernel/ostype", link})
	if err != nil || len(unread) > 0 {
		t.Fatal(err, unread)
	}
	if notes := a.Notes(); stats.Files != 2 || len(notes.Kernel) != 1 || string(notes.Kernel[0]) != "/proc" {
		t.Errorf("%d files, left out: %q", stats.Files, notes.Kernel)
	}
	for _, path := range []string{"/proc/sys/kernel/ostype", link} {
		if n, err := snapshot.Find(t.Context(), m.Source(), root, path); err != nil || n.Type != snapshot.File || n.Size == 0 {
			t.Errorf("%s was named, and is not stored: %+v, %v", path, n, err)
		}
	}
}

// They are known by their type, wherever they are mounted, be it on a file. What programs keep in
// memory is stored.
func TestKernelMounts(t *testing.T) {
	dir := dirForMounts(t)
	for _, d := range []string{"chroot/proc", "chroot/tmp"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	snapshottest.PutFile(t, filepath.Join(dir, "chroot/version"), "")
	for _, m := range []struct {
		from, at, kind string
		flags          uintptr
	}{{"/proc/sys/kernel", "proc", "", unix.MS_BIND}, {"/proc/version", "version", "", unix.MS_BIND}, {"none", "tmp", "tmpfs", 0}} {
		at := filepath.Join(dir, "chroot", m.at)
		if err := unix.Mount(m.from, at, m.kind, m.flags, ""); err != nil {
			t.Skip("mount:", err)
		}
		defer unix.Unmount(at, unix.MNT_DETACH)
	}
	snapshottest.PutFile(t, filepath.Join(dir, "chroot/tmp/1"), "x")
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{WasMounted: func(string) bool { return true }}}
	_, stats, _, err := a.Paths(t.Context(), []string{dir})
	if err != nil || stats.Files != 1 || stats.Dirs < 4 {
		t.Fatalf("%+v, %v", stats, err)
	}
	var left []string
	for _, p := range a.Notes().Kernel {
		left = append(left, strings.TrimPrefix(string(p), dir))
	}
	if here, gone := a.Mounted(); !slices.Equal(left, []string{"/chroot/proc", "/chroot/version"}) || len(here) != 1 || gone != nil {
		t.Errorf("left out: %q, mounted: %q, missed: %q", left, here, gone)
	}
}

// The disk that a system lies on is not mounted, and its /proc is all the same: the disk is missed.
func TestKernelMountOnMissingDisk(t *testing.T) {
	dir := t.TempDir()
	disk := filepath.Join(dir, "chroot")
	if err := os.MkdirAll(disk+"/proc", 0o755); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount("/proc/sys/kernel", disk+"/proc", "", unix.MS_BIND, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(disk+"/proc", unix.MNT_DETACH)
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{WasMounted: func(path string) bool { return path == disk }}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
		t.Fatal(err)
	}
	if _, gone := a.Mounted(); !slices.Equal(gone, []string{disk}) {
		t.Errorf("missed: %q", gone)
	}
}

// dirForMounts returns an empty folder. It skips the test if that is below /dev, where a backup
// ignores mounts.
func dirForMounts(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if strings.HasPrefix(dir, "/dev/") {
		t.Skip("TMPDIR is below /dev")
	}
	return dir
}
