package archiver

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/internal/system/stall"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// besideDeadMount returns a folder with two files, and between them the mount doc, which never answers.
func besideDeadMount(t *testing.T) string {
	dir := t.TempDir()
	t.Cleanup(mountOf(t, os.Getuid(), dir))
	snapshottest.PutFile(t, dir+"/a", "before")
	snapshottest.PutFile(t, dir+"/z", "after")
	return dir
}

func unreadPaths(dir string, unread []snapshot.Unread) string {
	var all []string
	for _, u := range unread {
		if all = append(all, strings.TrimPrefix(string(u.Path), dir+"/")); u.Error != stall.ErrNoAnswer.Error() {
			all = append(all, "("+u.Error+")")
		}
	}
	return strings.Join(all, " ")
}

func TestAMountThatDoesNotAnswerIsNamedAndPassedOver(t *testing.T) {
	effort.Slow(t)
	for name, c := range map[string]struct{ given, unread string }{
		"in a folder":         {".", "doc"},
		"given":               {"a doc z", "doc"},
		"files in it given":   {"a doc/1 doc/2 doc/sub/3 z", "doc/1 doc/2 doc/sub/3"},
		"behind a given link": {"a link z", "link"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := besideDeadMount(t)
			must(t, os.Symlink("doc/inside", dir+"/link"))
			var given []string
			for _, path := range strings.Fields(c.given) {
				given = append(given, filepath.Join(dir, path))
			}
			a := Archiver{Sink: snapshottest.NewMemStore(), patience: 5 * time.Second}
			_, stats, unread, err := a.Paths(t.Context(), given)
			if got := unreadPaths(dir, unread); err != nil || got != c.unread || stats.Files != 2 || len(a.Notes().Stalled) != 1 {
				t.Errorf("unread: %s; stalled: %q; %+v, %v", got, a.Notes().Stalled, stats, err)
			}
			if a.Answers(dir+"/"+strings.Fields(c.unread)[0]) || !a.Answers(dir+"/z") {
				t.Error("Answers is wrong")
			}
		})
	}
}

func TestOneFileSystemAsksNoMountThatItLeavesOut(t *testing.T) {
	dir, m := besideDeadMount(t), snapshottest.NewMemStore()
	a := Archiver{Sink: m, Options: Options{OneFileSystem: true}}
	root, stats, _, err := a.Paths(t.Context(), []string{dir})
	if n := a.Notes(); err != nil || stats.Unread > 0 || stats.Files != 2 || len(n.Mounts) != 1 || len(n.Stalled) > 0 {
		t.Fatalf("%+v, %+v, %v", stats, n, err)
	}
	if snapshottest.Find(t, m, root, dir+"/doc").Type != snapshot.Dir {
		t.Error("the mount point is not kept")
	}
}

func TestABackupEndsWithItsContextBesideADeadMount(t *testing.T) {
	effort.Slow(t)
	dir := besideDeadMount(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var stalled []string
	a := Archiver{Sink: snapshottest.NewMemStore(), patience: time.Hour, Options: Options{Stalled: func(path string) { stalled = append(stalled, path) }}}
	go func() { // once the walk has come to the mount
		for again := time.Tick(time.Millisecond); ctx.Err() == nil; <-again {
			if run := a.run.Load(); run != nil && run.systems.IsUnknown(dir+"/doc") {
				cancel()
			}
		}
	}()
	if _, _, _, err := a.Paths(ctx, []string{dir}); !errors.Is(err, context.Canceled) || !slices.Contains(stalled, dir+"/doc") {
		t.Errorf("stalled: %q, %v", stalled, err)
	}
}

func mountMemory(t *testing.T, at string) {
	must(t, os.MkdirAll(at, 0o755))
	if err := unix.Mount("none", at, "tmpfs", 0, "mode=755"); err != nil {
		t.Skip("mount:", err)
	}
	t.Cleanup(func() { unix.Unmount(at, unix.MNT_DETACH) })
}

// The rest of the mount is unread, not vanished, and what follows it is stored.
func TestAMountStopsAnsweringUnderTheWalk(t *testing.T) {
	effort.Slow(t)
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	mountMemory(t, dir+"/nas")
	for _, name := range []string{"nas/sub/1", "nas/sub/2", "nas/sub/3", "nas/then", "z"} {
		snapshottest.PutFile(t, filepath.Join(dir, name), name)
	}
	a := Archiver{Sink: m, patience: 5 * time.Second}
	a.Options.Excludes = when(dir+"/nas/sub/1", func() {
		_, on, _ := a.run.Load().systems.Follow(dir + "/nas")
		stall.Close(on.Mount(), func() { <-t.Context().Done() })
	})
	root, stats, unread, err := a.Paths(t.Context(), []string{dir})
	if got := unreadPaths(dir, unread); err != nil || got != "nas nas/sub nas/sub/1" || stats.Vanished > 0 || missing(t, m, root, dir+"/z") {
		t.Errorf("unread: %s; %+v, %v", got, stats, err)
	}
}

func TestClosedLostAndFoundIsUnreadOnlyBelowTheTop(t *testing.T) {
	dir := t.TempDir()
	mountMemory(t, dir+"/disk")
	snapshottest.PutFile(t, dir+"/disk/sub/file", "x")
	snapshottest.Chmod(t, dir+"/disk/sub", 0o755)
	snapshottest.Chmod(t, dir+"/disk/sub/file", 0o644)
	for _, closed := range []string{"/disk/lost+found", "/disk/sub/lost+found"} {
		must(t, os.Mkdir(dir+closed, 0o700))
	}
	snapshottest.AsNobody(t, dir)
	for _, given := range []string{dir, dir + "/disk"} {
		a := Archiver{Sink: snapshottest.NewMemStore()}
		_, _, unread, err := a.Paths(t.Context(), []string{given})
		if err != nil || len(unread) != 1 || string(unread[0].Path) != dir+"/disk/sub/lost+found" || len(a.Notes().Closed) != 1 {
			t.Errorf("%s: %q, %+v, %v", given, unreadPaths(dir, unread), a.Notes(), err)
		}
		if snapshot.NewScope([]string{given}, a.Omitted()).Covers(dir + "/disk/lost+found/#12") {
			t.Error("a restore with Delete would empty it")
		}
	}
}

// Only the mapped file is read again: while it is mapped, and once more.
func TestAMappedFileIsReadAgain(t *testing.T) {
	for _, kind := range []string{"tmpfs", "overlay"} {
		t.Run(kind, func(t *testing.T) {
			dir, m := t.TempDir(), snapshottest.NewMemStore()
			mountMemory(t, dir)
			if kind == "overlay" {
				for _, layer := range []string{"lower", "upper", "work", "merged"} {
					must(t, os.Mkdir(filepath.Join(dir, layer), 0o755))
				}
				layers := "lowerdir=" + dir + "/lower,upperdir=" + dir + "/upper,workdir=" + dir + "/work"
				if dir += "/merged"; unix.Mount("none", dir, "overlay", 0, layers) != nil {
					t.Skip("no overlay can be mounted")
				}
			}
			snapshottest.PutFile(t, dir+"/quiet", "never written")
			snapshottest.PutFile(t, dir+"/state", "morning")
			f, err := os.OpenFile(dir+"/state", os.O_RDWR, 0)
			must(t, err)
			memory, err := unix.Mmap(int(f.Fd()), 0, len("morning"), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
			must(t, errors.Join(err, f.Close()))
			copy(memory, "morning")
			later := snapshot.TimeOf(time.Now().Add(time.Hour))
			previous := NoPrevious()
			backUp := func(content string, unchanged int64) {
				t.Helper()
				count := new(snapshot.Counters)
				root, _ := archive(t, m, Options{Unchanged: previous.Unchanged, Counters: count}, dir)
				if storedFiles(t, m, root)[content] == nil || count.Skipped.Load() != unchanged {
					t.Errorf("want %s and %d unchanged: %q, %d", content, unchanged, storedFiles(t, m, root), count.Skipped.Load())
				}
				previous = NewPrevious(m.Source(), root, snapshot.Span{From: later, To: later})
			}
			backUp("morning", 0)
			copy(memory, "evening")
			must(t, unix.Munmap(memory))
			backUp("evening", 1)
			backUp("evening", 2)
		})
	}
}

func TestKeepLocks(t *testing.T) {
	dir := t.TempDir()
	countOpen := func() (n int) {
		all, _ := filepath.Glob("/proc/self/fd/*")
		for _, fd := range all {
			if target, _ := os.Readlink(fd); strings.HasPrefix(target, dir+"/") {
				n++
			}
		}
		return n
	}
	snapshottest.PutFile(t, dir+"/unused.db", snapshottest.DatabasePage(""))
	var held []*os.File
	for name, content := range map[string]string{"till.db": snapshottest.DatabasePage(""), "till.db-shm": "index", "new.db": "", "other": "text"} {
		snapshottest.PutFile(t, filepath.Join(dir, name), content)
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
		must(t, err)
		must(t, unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: 1 << 30, Len: 1}))
		held = append(held, f)
	}
	for range 3 {
		archive(t, snapshottest.NewMemStore(), Options{KeepLocks: true}, dir)
	}
	if open := countOpen(); open != 2*len(held) {
		t.Errorf("%d descriptors are open", open)
	}
	for _, f := range held {
		lock := unix.Flock_t{Type: unix.F_WRLCK}
		if err := unix.FcntlFlock(f.Fd(), unix.F_OFD_GETLK, &lock); err != nil || lock.Type == unix.F_UNLCK {
			t.Errorf("%s has lost its lock: %v", f.Name(), err)
		}
		must(t, f.Close())
	}
	archive(t, snapshottest.NewMemStore(), Options{KeepLocks: true}, t.TempDir())
	if open := countOpen(); open > 0 {
		t.Errorf("%d descriptors stay open", open)
	}
}

func TestAFailedRestoreReplacesNoNewerFile(t *testing.T) {
	m, target, other := snapshottest.NewMemStore(), t.TempDir(), t.TempDir()+"/hosts"
	old := func(name string) snapshot.Node {
		n := m.PutFile(t, name, []byte("old"))
		n.MTime = snapshot.Time{1e9, 0}
		return n
	}
	for _, path := range []string{target + "/hosts", target + "/plain", other} {
		snapshottest.PutFile(t, path, "newer")
	}
	if err := unix.Mount(other, target+"/hosts", "", unix.MS_BIND, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(target+"/hosts", unix.MNT_DETACH)
	r := restorer.Restorer{Source: m.Source(), Options: restorer.Options{Target: target, Overwrite: restorer.IfChanged}}
	sum, _ := r.Restore(t.Context(), m.PutTree(t, old("hosts"), old("plain")), "")
	if sum.Failed != 1 || sum.Newer != 1 || sum.NewerPath != target+"/plain" {
		t.Errorf("%+v", sum)
	}
}
