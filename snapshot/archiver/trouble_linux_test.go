package archiver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// troubled archives a folder in which something goes wrong, and returns what was
// listed, by path below the folder.
func troubled(t *testing.T, m *snapshottest.MemStore, o Options, dir string) (seal.ChunkID, snapshot.Stats, map[string]string) {
	t.Helper()
	a := Archiver{Sink: m, Options: o}
	root, stats, unread, err := a.Paths(t.Context(), []string{dir})
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]string{}
	for _, u := range unread {
		listed[strings.TrimPrefix(string(u.Path), dir+"/")] = u.Error
	}
	if int(stats.Unread) != len(unread) {
		t.Errorf("%d unread, %d listed", stats.Unread, len(unread))
	}
	return root, stats, listed
}

func missing(t *testing.T, m *snapshottest.MemStore, root seal.ChunkID, path string) bool {
	t.Helper()
	_, err := snapshot.Find(t.Context(), m.Source(), root, path)
	if err != nil && !errors.Is(err, snapshot.ErrNotFound) {
		t.Fatal(err)
	}
	return err != nil
}

// before returns a Progress that does something just before a file is read.
func before(path string, do func()) func(snapshot.Event) {
	return func(e snapshot.Event) {
		if e.Action == snapshot.Started && e.Path == path {
			do()
		}
	}
}

func TestArchiveVanishing(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"a", "b", "c", "d/x", "d/y"} {
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	b := filepath.Join(dir, "b")
	m := snapshottest.NewMemStore()
	root, stats, listed := troubled(t, m, Options{Progress: before(b, func() { os.Remove(b) })}, dir)
	if len(listed) != 0 || stats.Vanished != 1 || !missing(t, m, root, b) || stats.Files != 4 {
		t.Errorf("%q %+v", listed, stats)
	}
	// A directory that is gone when the walk comes to it, and one that is empty then.
	snapshottest.PutFile(t, b, "b")
	a := filepath.Join(dir, "a")
	hook := func(e snapshot.Event) {
		if e.Path == a {
			os.RemoveAll(filepath.Join(dir, "d"))
		}
	}
	o := Options{Workers: 1, Excludes: []func(string, *snapshot.Node) bool{func(path string, n *snapshot.Node) bool {
		if path == a {
			hook(snapshot.Event{Path: a})
		}
		return false
	}}}
	_, stats, listed = troubled(t, snapshottest.NewMemStore(), o, dir)
	if len(listed) != 0 || stats.Vanished != 1 {
		t.Errorf("%q %+v", listed, stats)
	}
}

// The files of a folder that is removed while the walk is in it have vanished, unless the folder was named.
func TestFolderVanishesUnderTheWalk(t *testing.T) {
	for _, named := range []bool{false, true} {
		dir := t.TempDir()
		spool := filepath.Join(dir, "spool")
		for _, f := range []string{"orders", "spool/a", "spool/b", "spool/c"} {
			snapshottest.PutFile(t, filepath.Join(dir, f), f)
		}
		o := Options{Workers: 1, Excludes: []func(string, *snapshot.Node) bool{func(path string, _ *snapshot.Node) bool {
			if path == filepath.Join(spool, "a") {
				must(t, os.RemoveAll(spool))
			}
			return false
		}}}
		source := dir
		if named {
			source = spool
		}
		_, stats, listed := troubled(t, snapshottest.NewMemStore(), o, source)
		if (stats.Unread > 0) != named || stats.Unread+stats.Vanished != 3 {
			t.Errorf("named %v: %q %+v", named, listed, stats)
		}
	}
}

// If a named folder goes while the walk is in its last subfolder, as when a file system snapshot is
// rotated, the rest is unread. A folder that find has listed vanishes like any other.
func TestSourceGoesUnderTheWalk(t *testing.T) {
	for _, how := range []string{"removed", "replaced", "listed"} {
		dir := t.TempDir()
		shop := filepath.Join(dir, "shop")
		for _, f := range []string{"a", "b", "c"} {
			snapshottest.PutFile(t, filepath.Join(shop, "photos", f), f)
		}
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Excludes: []func(string, *snapshot.Node) bool{func(path string, _ *snapshot.Node) bool {
			if path == filepath.Join(shop, "photos/a") {
				must(t, os.Rename(shop, shop+".old"))
				if how == "replaced" {
					must(t, os.Mkdir(shop, 0o700))
				}
				must(t, os.RemoveAll(shop+".old"))
			}
			return false
		}}}}
		paths, unread := []string{shop}, int64(3)
		if how == "listed" {
			paths, unread = []string{dir, shop, filepath.Join(shop, "photos")}, 0
			a.Options.Listed = paths
		}
		_, stats, list, err := a.Paths(t.Context(), paths)
		if err != nil || stats.Unread != unread || stats.Vanished != 3-unread {
			t.Errorf("%s: %+v %+v, %v", how, list, stats, err)
		}
	}
}

// onePass archives a folder without the further passes that a change calls for.
func onePass(t *testing.T, m *snapshottest.MemStore, dir string) (seal.ChunkID, snapshot.Stats, []snapshot.Unread) {
	run := newArchiving(m, Options{})
	ctx, cancel := context.WithCancelCause(t.Context())
	run.cancel = cancel
	root, err := run.paths(ctx, newSources([]string{dir}))
	must(t, err)
	return root, run.stats(), run.unread.list()
}

// A pass keeps what changes while it is read as it was read, and counts it.
func TestArchiveChanging(t *testing.T) {
	for name, c := range map[string]struct {
		change func(t *testing.T, path string)
		size   int64
	}{
		"grows": {func(t *testing.T, path string) {
			f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
			if err != nil {
				t.Error(err)
				return
			}
			defer f.Close()
			f.WriteString("more")
		}, 10000},
		"keeps size and mtime": {func(t *testing.T, path string) {
			var was, is unix.Stat_t
			err := unix.Stat(path, &was)
			for is = was; err == nil && is.Ctim == was.Ctim; { // until the clock has ticked
				err = errors.Join(os.WriteFile(path, make([]byte, was.Size), 0o600), unix.UtimesNano(path, []unix.Timespec{was.Atim, was.Mtim}), unix.Stat(path, &is))
			}
			if err != nil {
				t.Error(err)
			}
		}, 10000},
		"shrinks": {func(t *testing.T, path string) {
			if err := os.Truncate(path, 7000); err != nil {
				t.Error(err)
			}
		}, 7000},
		"is emptied": {func(t *testing.T, path string) {
			if err := os.Truncate(path, 0); err != nil {
				t.Error(err)
			}
		}, 3000},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "log")
		snapshottest.PutFile(t, path, strings.Repeat("0123456789", 1000))
		m := snapshottest.NewMemStore()
		done := false
		m.DuringFile = func([]byte) {
			if !done {
				done = true
				c.change(t, path)
			}
		}
		root, stats, listed := onePass(t, m, dir)
		if len(listed) != 0 || stats.Changed != 1 {
			t.Errorf("%s: listed %v, %+v", name, listed, stats)
		}
		if n := snapshottest.Find(t, m, root, path); n.Size != c.size {
			t.Errorf("%s: %d bytes, want %d", name, n.Size, c.size)
		}
	}
}

// A sparse file that shrinks keeps its first extents.
func TestArchiveShrinkingSparse(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "sparse")
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	for i := range int64(4) {
		if _, err := f.WriteAt([]byte(strings.Repeat("x", 4096)), i<<20); err != nil {
			t.Fatal(err)
		}
	}
	f.Close()
	m := snapshottest.NewMemStore()
	m.DuringFile = func([]byte) { os.Truncate(path, 2<<20+100) }
	root, stats, listed := troubled(t, m, Options{}, dir)
	n := snapshottest.Find(t, m, root, path)
	if stats.Changed != 1 || n.Size > 2<<20+100 || n.Validate() != nil {
		t.Errorf("%q %+v", listed, n)
	}
	if len(n.Extents) == 0 {
		t.Log("this file system does not tell of holes")
	}
}

// A file that is replaced while the walk is on its way to it: by another file,
// which is taken, and by a pipe, for which nobody waits.
func TestArchiveReplaced(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "f")
	snapshottest.PutFile(t, path, "old")
	m := snapshottest.NewMemStore()
	root, _, listed := troubled(t, m, Options{Progress: before(path, func() {
		snapshottest.PutFile(t, path+".new", "newer")
		os.Rename(path+".new", path)
	})}, dir)
	if n := snapshottest.Find(t, m, root, path); n.Size != 5 || len(listed) != 0 {
		t.Errorf("%+v, listed %q", n, listed)
	}
	root, _, listed = troubled(t, m, Options{Progress: before(path, func() {
		os.Remove(path)
		if err := unix.Mkfifo(path, 0o600); err != nil {
			t.Error(err)
		}
	})}, dir)
	if listed["f"] == "" || !missing(t, m, root, path) {
		t.Errorf("listed %q", listed)
	}
	os.Remove(path)
	snapshottest.PutFile(t, path, "file")
	_, _, listed = troubled(t, m, Options{Progress: before(path, func() {
		os.Remove(path)
		os.Symlink("/etc/passwd", path)
	})}, dir)
	if listed["f"] == "" {
		t.Errorf("a link was followed: %q", listed)
	}
}

// A read error in the middle is listed, and the rest goes on.
func TestArchiveReadError(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "x"), "x")
	a := Archiver{Sink: snapshottest.NewMemStore()}
	_, stats, unread, err := a.Paths(t.Context(), []string{"/proc/self/mem", dir})
	if err != nil || len(unread) != 1 || string(unread[0].Path) != "/proc/self/mem" || stats.Files != 1 {
		t.Errorf("%v %+v %v", unread, stats, err)
	}
}

// Files of /proc say that they are empty and are not.
func TestArchivePseudoFiles(t *testing.T) {
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, Options{}, "/proc/self/mounts")
	if n := snapshottest.Find(t, m, root, "/proc/self/mounts"); n.Size == 0 || len(n.Content) == 0 {
		t.Errorf("%+v", n)
	}
}

// A file with several names is read once, in whatever order the readers come.
func TestArchiveHardLinks(t *testing.T) {
	dir := t.TempDir()
	for i := range 10 {
		path := filepath.Join(dir, fmt.Sprintf("%02d", i))
		snapshottest.PutFile(t, path, path)
		for k := range 10 {
			if err := os.Link(path, filepath.Join(dir, fmt.Sprintf("%02d-%d", (i*7+k)%10, i*10+k))); err != nil {
				t.Fatal(err)
			}
		}
	}
	m := snapshottest.NewMemStore()
	root, stats := archive(t, m, Options{}, dir)
	if m.Files != 10 || stats.Files != 110 {
		t.Errorf("%d files read, %d stored", m.Files, stats.Files)
	}
	content := map[[2]int64]string{}
	for _, p := range snapshottest.Paths(t, m, root, dir)[1:] {
		n := snapshottest.Find(t, m, root, p)
		if !n.Linked() || len(n.Content) == 0 {
			t.Fatalf("%s: %+v", p, n)
		}
		if c, ok := content[n.Link]; ok && c != string(n.Content) {
			t.Errorf("%s has another content than its other names", p)
		}
		content[n.Link] = string(n.Content)
	}
	if len(content) != 10 {
		t.Errorf("%d files", len(content))
	}
}

// Files whose other names lie outside the backup, or come up late, do not fill the memory. What was
// forgotten is read again, and its names are still one file.
func TestArchiveManyHardLinks(t *testing.T) {
	const files, most = 500, 50
	dir := t.TempDir()
	for i := range files {
		path := filepath.Join(dir, fmt.Sprintf("a/%d", i))
		snapshottest.PutFile(t, path, path)
		if err := os.MkdirAll(filepath.Join(dir, "b"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Link(path, filepath.Join(dir, fmt.Sprintf("b/%d", i))); err != nil {
			t.Fatal(err)
		}
	}
	m := snapshottest.NewMemStore()
	remembered := 0
	var run *archiving
	run = newArchiving(m, Options{Workers: 1, Excludes: []func(string, *snapshot.Node) bool{func(string, *snapshot.Node) bool {
		run.links.mu.Lock()
		defer run.links.mu.Unlock()
		remembered = max(remembered, len(run.links.files))
		return false
	}}})
	run.links.most = most
	run.window = make(chan struct{}, most) // no more can wait to be read
	ctx, cancel := context.WithCancelCause(t.Context())
	run.cancel = cancel
	root, err := run.paths(ctx, newSources([]string{dir}))
	if err != nil || run.stats().Files != 2*files || remembered > 2*most {
		t.Fatalf("%+v, %d files were remembered, %v", run.stats(), remembered, err)
	}
	for _, name := range []string{"/0", "/499"} {
		a, b := snapshottest.Find(t, m, root, dir+"/a"+name), snapshottest.Find(t, m, root, dir+"/b"+name)
		if !a.Linked() || a.Link != b.Link || a.Body() != b.Body() {
			t.Errorf("%s: %+v, %+v", name, a, b)
		}
	}
}

// If the first name is gone when it is to be read, another one is read.
func TestArchiveHardLinkVanishing(t *testing.T) {
	for name, trouble := range map[string]func(path string){
		"removed":  func(path string) { os.Remove(path) },
		"replaced": func(path string) { os.Remove(path); os.WriteFile(path, []byte("another"), 0o600) },
	} {
		dir := t.TempDir()
		first := filepath.Join(dir, "0")
		snapshottest.PutFile(t, first, "content")
		for i := 1; i < 5; i++ {
			if err := os.Link(first, filepath.Join(dir, fmt.Sprint(i))); err != nil {
				t.Fatal(err)
			}
		}
		m := snapshottest.NewMemStore()
		o := Options{Workers: 2}
		walked := make(chan struct{})
		o.Excludes = when(dir+"/4", func() { close(walked) })
		o.Progress = before(first, sync.OnceFunc(func() { <-walked; trouble(first) }))
		root, stats, listed := troubled(t, m, o, dir)
		keepsRemoved := name == "removed" && !missing(t, m, root, first)
		if len(listed) != 0 || keepsRemoved {
			t.Errorf("%s: %q %+v", name, listed, stats)
		}
		for i := 1; i < 5; i++ {
			if n := snapshottest.Find(t, m, root, filepath.Join(dir, fmt.Sprint(i))); n.Size != 7 {
				t.Errorf("%s: name %d: %+v", name, i, n)
			}
		}
		if n, err := snapshot.Find(t.Context(), m.Source(), root, first); err == nil && n.Linked() {
			t.Errorf("%s: %+v", name, n)
		}
	}
}

// Without root's rights: what cannot be opened is listed.
func TestArchiveForbidden(t *testing.T) {
	dir := t.TempDir()
	snapshottest.UnlockAtEnd(t, dir)
	for _, f := range []string{"open/x", "shut/x", "secret"} {
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	snapshottest.Chmod(t, filepath.Join(dir, "shut"), 0)
	snapshottest.Chmod(t, filepath.Join(dir, "secret"), 0)
	snapshottest.AsNobody(t, dir)
	m := snapshottest.NewMemStore()
	root, stats, listed := troubled(t, m, Options{}, dir)
	if len(listed) != 2 || listed["shut"] != "permission denied" || listed["secret"] != "permission denied" {
		t.Errorf("%q", listed)
	}
	if stats.Files != 1 || !missing(t, m, root, dir+"/shut") {
		t.Errorf("%+v", stats)
	}
}

// A folder that may be searched but not listed does not stand in the way of a
// path in it that was given.
func TestArchiveThroughUnlistable(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"home/alice/file", "home/alice/dir/x"} {
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	snapshottest.Chmod(t, filepath.Join(dir, "home/alice"), 0o711)
	snapshottest.AsNobody(t, filepath.Join(dir, "home/alice/dir"))
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, Options{}, dir+"/home/alice/file", dir+"/home/alice/dir")
	if n := snapshottest.Find(t, m, root, dir+"/home/alice/dir/x"); n.Size == 0 {
		t.Error(n)
	}
	if n := snapshottest.Find(t, m, root, dir+"/home/alice"); n.Mode != 0o711 {
		t.Errorf("%o", n.Mode)
	}
}

// Mount points stay empty with OneFileSystem.
func TestArchiveOneFileSystem(t *testing.T) {
	var dev, shm unix.Stat_t
	if unix.Stat("/dev", &dev) != nil || unix.Stat("/dev/shm", &shm) != nil || dev.Dev == shm.Dev {
		t.Skip("/dev/shm is no mount point here")
	}
	f, err := os.CreateTemp("/dev/shm", "holdfast")
	if err != nil {
		t.Skip(err)
	}
	defer os.Remove(f.Name())
	defer f.Close()
	for _, one := range []bool{false, true} {
		saw, mount := false, false
		o := Options{OneFileSystem: one, Progress: func(e snapshot.Event) {
			saw = saw || e.Path == f.Name() && e.Action == snapshot.Done
			mount = mount || e.Path == "/dev/shm" && e.Action == snapshot.Done
		}}
		dry := Archiver{Options: o}
		if _, _, _, err := dry.Paths(t.Context(), []string{"/dev"}); err != nil {
			t.Fatal(err)
		}
		if saw == one || !mount {
			t.Errorf("one file system %v: file %v, mount point %v", one, saw, mount)
		}
	}
}

// 200 levels and names of 255 bytes: longer than any path may be.
func TestDeepTree(t *testing.T) {
	effort.Slow(t)
	dir := t.TempDir()
	src, dst := filepath.Join(dir, "src"), filepath.Join(dir, "dst")
	if err := os.Mkdir(src, 0o755); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(src)
	if err != nil {
		t.Fatal(err)
	}
	name := strings.Repeat("n", 255)
	at := root
	for range 200 {
		if err := at.Mkdir(name, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := at.WriteFile("file", []byte("here"), 0o644); err != nil {
			t.Fatal(err)
		}
		next, err := at.OpenRoot(name)
		if err != nil {
			t.Fatal(err)
		}
		at.Close()
		at = next
	}
	if err := at.Symlink("x", "link"); err != nil {
		t.Fatal(err)
	}
	at.Close()
	m := snapshottest.NewMemStore()
	id, stats := archive(t, m, Options{}, src)
	sum := restore(t, m, id, src, restorer.Options{Target: dst})
	if stats.Files != 200 || sum.Files != 200 || sum.Dirs != 200 || sum.Others != 1 {
		t.Errorf("%+v %+v", stats, sum)
	}
	again := snapshottest.NewMemStore()
	if root, _ := archive(t, again, Options{}, dst); snapshottest.Find(t, again, root, dst+"/"+name+"/file").Size != 4 {
		t.Error("not the same")
	}
}
