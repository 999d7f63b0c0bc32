package archiver

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// mountOf mounts a file system at dir/doc that refuses all but one user, root as well. That one is
// kept waiting until end is called.
func mountOf(t *testing.T, user int, dir string) (end func()) {
	t.Helper()
	fuse, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skip("open /dev/fuse:", err)
	}
	end = sync.OnceFunc(func() { unix.Close(fuse) })
	t.Cleanup(end)
	at := filepath.Join(dir, "doc")
	snapshottest.PutFile(t, filepath.Join(at, "under"), "the folder that it is mounted on")
	options := fmt.Sprintf("fd=%d,rootmode=40000,user_id=%d,group_id=%d", fuse, user, user)
	if err := unix.Mount("portal", at, "fuse.portal", 0, options); err != nil {
		t.Skip("mount:", err)
	}
	t.Cleanup(func() { unix.Unmount(at, unix.MNT_DETACH) })
	return end
}

// A desktop mounts file systems in /run that refuse all but their user, root as well: they are left
// out of a backup of everything, and named. Anywhere else such a one may hold somebody's files.
func TestMountOfASession(t *testing.T) {
	dir := t.TempDir()
	mountOf(t, 1000, dir)
	f, err := filesys.OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	for in, want := range map[string][2]int{"/run/user/1000": {0, 1}, "/run/media/ann": {1, 0}, "/home/ann": {1, 0}} {
		run := newArchiving(snapshottest.NewMemStore(), Options{})
		parent := newPendingDir(run, run.root, snapshot.Node{Name: []byte("x"), Type: snapshot.Dir})
		parent.path = in
		run.visit(t.Context(), visit{in: f, name: "doc", parent: parent})
		named, _ := run.notes.kernel.list()
		if got := [2]int{int(run.stats().Unread), len(named)}; got != want {
			t.Errorf("in %s: %d unread, %d left out; want %v", in, got[0], got[1], want)
		}
	}
}

// What is left out by a rule is no unread source where the system tells nothing of it: a share whose
// server is away, or what a user has mounted for himself.
func TestLeftOutUnseen(t *testing.T) {
	dir := t.TempDir()
	mountOf(t, 1000, dir)
	snapshottest.PutFile(t, filepath.Join(dir, "notes"), "text")
	exclude, err := snapshot.NewMatcher([]string{dir + "/doc"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		options        Options
		unread, mounts int
	}{
		"no rule":         {unread: 1},
		"excluded":        {options: Options{Exclude: exclude}},
		"one file system": {options: Options{OneFileSystem: true}, mounts: 1},
	} {
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: c.options}
		_, stats, unread, err := a.Paths(t.Context(), []string{dir})
		if err != nil {
			t.Fatal(err)
		}
		if notes := a.Notes(); int(stats.Unread) != c.unread || len(notes.Mounts) != c.mounts || len(notes.Unmatched) > 0 {
			t.Errorf("%s: %v unread, %+v", name, unread, notes)
		}
	}
}

// A share whose server does not answer holds up no backup that leaves it out.
func TestLeftOutSilent(t *testing.T) {
	dir := t.TempDir()
	waited := time.AfterFunc(3*time.Second, mountOf(t, os.Getuid(), dir))
	exclude, err := snapshot.NewMatcher([]string{dir + "/doc", "*.tmp"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Exclude: exclude}}
	if _, stats, unread, err := a.Paths(t.Context(), []string{dir}); err != nil || stats.Unread > 0 {
		t.Errorf("%v, %v", unread, err)
	}
	if !waited.Stop() {
		t.Error("it was waited for")
	}
}

// Nor is it one where the system says that it is not there and lists it all the same, as a share whose
// handle is stale.
func TestLeftOutGhost(t *testing.T) {
	f, err := filesys.OpenFolder(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	exclude, err := snapshot.NewMatcher([]string{"/nas"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	run := newArchiving(snapshottest.NewMemStore(), Options{Exclude: exclude})
	for _, name := range []string{"nas", "other"} {
		run.visit(t.Context(), visit{in: f, name: name, parent: run.root})
	}
	if ghosts := run.root.ghosts; len(ghosts) != 1 || ghosts[0] != "other" {
		t.Errorf("looked for again: %q", ghosts)
	}
}

// A mount that is left out is no unread source where it cannot be opened, as a share that lets root
// in no further than anybody.
func TestLeftOutUnopened(t *testing.T) {
	dir := t.TempDir()
	share := filepath.Join(dir, "share")
	snapshottest.PutFile(t, filepath.Join(share, "under"), "the folder that it is mounted on")
	if err := unix.Mount("none", share, "tmpfs", 0, "mode=700"); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(share, unix.MNT_DETACH)
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	runtime.LockOSThread() // the walk is in this goroutine
	defer runtime.UnlockOSThread()
	if err := unix.Setfsuid(1000); err != nil {
		t.Skip(err)
	}
	defer unix.Setfsuid(0)
	for only, want := range map[bool]int64{false: 1, true: 0} {
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{OneFileSystem: only}}
		_, stats, unread, err := a.Paths(t.Context(), []string{dir})
		if err != nil || stats.Unread != want || stats.Dirs == 0 {
			t.Errorf("one file system %v: %+v, %v, %v", only, stats, unread, err)
		}
	}
}
