package archiver

import (
	"errors"
	"fmt"
	"os"
	"path"
	"runtime"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// All is counted, and what is missing is named before what only lacks attributes.
func TestUnreadList(t *testing.T) {
	var u unreadList
	for i := range 3 * snapshot.MaxUnread {
		u.add(fmt.Sprintf("/a/%04d", i), errors.New("no attributes"), true)
	}
	u.add("/z", errors.New("input/output error"), false)
	u.add("/b", errors.New("permission denied"), false)
	all, attributes := u.count()
	list := u.list()
	if all != 3*snapshot.MaxUnread+2 || attributes != 3*snapshot.MaxUnread || len(list) != snapshot.MaxUnread {
		t.Errorf("%d counted, %d of them lack attributes, %d listed", all, attributes, len(list))
	}
	if string(list[0].Path) != "/b" || string(list[1].Path) != "/z" || !list[2].Attributes || list[1].Attributes {
		t.Errorf("%v", list[:3])
	}
}

// A name that a folder shows and nobody finds is no file that was removed.
func TestGhost(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/there", "x")
	f, err := filesys.OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	if _, err := f.Names(); err != nil {
		t.Fatal(err)
	}
	run := newArchiving(snapshottest.NewMemStore(), Options{WasMounted: func(string) bool { return true }})
	f.SetOpened(snapshot.TimeOf(time.Now().Add(time.Hour))) // nothing in it is new
	run.root.ghosts = []string{"gone", "there"}
	run.settleGhosts(f, run.root)
	if list := run.unread.list(); len(list) != 1 || string(list[0].Path) != "/there" || run.stats().Vanished != 1 {
		t.Errorf("%v %+v", list, run.stats())
	}
	if gone := run.mounts.gone; len(gone) != 1 || gone[0] != "/there" {
		t.Errorf("a share whose handle is stale is not missed: %q", gone)
	}
}

// A file that comes and goes, as the journal of a database, is none that cannot be found.
func TestComesAndGoes(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/journal", "x")
	f, err := filesys.OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	run := newArchiving(snapshottest.NewMemStore(), Options{Progress: func(e snapshot.Event) {
		if e.Path == "/gone" { // the folder was looked at
			if err := os.Remove(dir + "/journal"); err != nil {
				t.Error(err)
			}
		}
	}})
	run.root.ghosts = []string{"gone", "journal"}
	run.settleGhosts(f, run.root)
	if s := run.stats(); s.Unread != 0 || s.Vanished != 2 {
		t.Errorf("%+v", s)
	}
}

// A file is gone when the walk comes to it, and is created again before the walk leaves its folder.
func TestVanishedAndCreatedAgain(t *testing.T) {
	dir := t.TempDir()
	needLocalDisk(t, dir)
	for _, name := range []string{"a.tmp", "db-wal", "z.tmp"} {
		snapshottest.PutFile(t, dir+"/"+name, "x")
	}
	exclude, err := snapshot.NewMatcher([]string{"*.tmp"}, nil) // the walk itself reports these
	if err != nil {
		t.Fatal(err)
	}
	a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Exclude: exclude, Progress: func(e snapshot.Event) {
		switch path.Base(e.Path) {
		case "a.tmp":
			if err := os.Remove(dir + "/db-wal"); err != nil {
				t.Error(err)
			}
		case "z.tmp":
			snapshottest.PutFile(t, dir+"/db-wal", "y")
		}
	}}}
	if _, s, _, err := a.Paths(t.Context(), []string{dir}); err != nil || s.Unread != 0 || s.Vanished != 1 {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestNoSourceCountsAll(t *testing.T) {
	dir := t.TempDir()
	var paths []string
	for i := range snapshot.MaxUnread + 3 {
		paths = append(paths, fmt.Sprintf("%s/%d", dir, i))
	}
	_, _, _, err := new(Archiver).Paths(t.Context(), paths)
	if !errors.Is(err, snapshot.ErrNoSource) || !strings.HasSuffix(err.Error(), fmt.Sprintf("and %d more", snapshot.MaxUnread)) {
		t.Error(err)
	}
}

// A folder is removed and created again while the walk is in it, as when a cache is cleared.
func TestFolderCreatedAgain(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("an open folder cannot be removed")
	}
	for _, c := range []struct {
		given            string
		unread, vanished int64
	}{{"", 0, 2}, {"/cache", 2, 0}} {
		dir := t.TempDir()
		for _, name := range []string{"cache/prod/a.tmp", "cache/prod/b", "cache/z", "orders"} {
			snapshottest.PutFile(t, dir+"/"+name, "x")
		}
		exclude, err := snapshot.NewMatcher([]string{"*.tmp"}, nil) // the walk itself reports these
		if err != nil {
			t.Fatal(err)
		}
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Exclude: exclude, Progress: func(e snapshot.Event) {
			if e.Action != snapshot.Excluded {
				return
			}
			if err := errors.Join(os.RemoveAll(dir+"/cache"), os.MkdirAll(dir+"/cache/prod", 0o700)); err != nil {
				t.Error(err)
			}
		}}}
		_, s, unread, err := a.Paths(t.Context(), []string{dir + c.given})
		if err != nil || s.Unread != c.unread || s.Vanished != c.vanished {
			t.Errorf("given %q: %+v, %d listed, %v", c.given, s, len(unread), err)
		}
	}
}

// A folder was not found, and is there again when the walk leaves its parent. A new one, such as a
// lock, is no failure; one that has come back with an old file is.
func TestFolderIsBack(t *testing.T) {
	for _, old := range []string{"", "lock/old", "lock/sub/old"} {
		dir := t.TempDir()
		snapshottest.PutFile(t, dir+"/away/file", "x")
		f := openAfterNow(t, dir)
		snapshottest.PutFile(t, dir+"/lock/sub/pid", "x")
		if old != "" {
			if err := os.Rename(dir+"/away", dir+"/"+old); err != nil {
				t.Fatal(err)
			}
		}
		run := newArchiving(snapshottest.NewMemStore(), Options{})
		run.root.ghosts = []string{"lock"}
		run.settleGhosts(f, run.root)
		if s := run.stats(); s.Unread+s.Vanished != 1 || (s.Vanished == 1) != (old == "") {
			t.Errorf("old %q: %+v", old, s)
		}
	}
}

func needLocalDisk(t *testing.T, dir string) {
	t.Helper()
	f, err := filesys.OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Release()
	snapshottest.PutFile(t, dir+"/new", "")
	defer os.Remove(dir + "/new")
	if f.MayPredate("new", f.Opened()) {
		t.Skip("new files are told from old ones only on local disks with creation times under Linux")
	}
}

// openAfterNow opens a folder such that all existing files count as older, and no later one does.
func openAfterNow(t *testing.T, dir string) *filesys.Folder {
	t.Helper()
	needLocalDisk(t, dir)
	probe := t.TempDir() + "/probe"
	stamp := func() time.Time {
		snapshottest.PutFile(t, probe, "x")
		info, err := os.Stat(probe)
		if err != nil {
			t.Fatal(err)
		}
		return info.ModTime()
	}
	before, now := stamp(), stamp()
	if before.Nanosecond() == 0 {
		t.Skip("time stamps have whole seconds")
	}
	for !now.After(before) {
		now = stamp()
	}
	f, err := filesys.OpenFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Release)
	f.SetOpened(snapshot.TimeOf(now.Add(snapshot.FineStamp)))
	return f
}
