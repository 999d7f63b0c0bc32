package archiver

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/restorer"
	"holdfast/snapshot/snapshottest"
)

// plant creates files, each with its path as content, and links written as name>target.
func plant(t *testing.T, dir, items string) {
	t.Helper()
	for item := range strings.FieldsSeq(items) {
		name, target, link := strings.Cut(dir+"/"+item, ">")
		if !link {
			snapshottest.PutFile(t, name, name)
			continue
		}
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must(t, os.Symlink(target, name))
	}
}

// scoped backs up paths, and returns the options that describe the snapshot to a restore.
func scoped(t *testing.T, m *snapshottest.MemStore, o Options, given ...string) (seal.ChunkID, restorer.Options) {
	t.Helper()
	a := Archiver{Sink: m, Options: o}
	root, _, unread, err := a.Paths(t.Context(), given)
	if err != nil || len(unread) > 0 {
		t.Fatal(given, unread, err)
	}
	return root, restorer.Options{Paths: given, Omitted: a.Omitted()}
}

// world is a random tree with links, and a backup job for it.
type world struct {
	rng             *rand.Rand
	dir             string
	all             []string // every path of up to four names, also through links
	given, patterns []string
}

func (w *world) pick(from ...string) string { return from[w.rng.IntN(len(from))] }

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{rng: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir()}
	folder := func() string { return w.pick("a/", "b/") + w.pick("", "a/", "b/") + w.pick("", "c/") }
	for range 10 {
		plant(t, w.dir, folder()+w.pick("f", "f", "g", "g", "v.mp4", "v.mp4", ".skip"))
	}
	plain := reachable(w.dir, 4)
	for i := range 3 {
		plant(t, w.dir, fmt.Sprintf("%sl%d>%s", w.pick("", "a/", folder()), i, w.pick(plain[1:]...)))
	}
	w.all = reachable(w.dir, 4)
	w.given = []string{w.pick(reachable(w.dir, 2)...)}
	for range w.rng.IntN(4) {
		w.given = append(w.given, w.pick(w.pick(w.all...), w.pick(reachable(w.given[0], 2)...)))
	}
	for range w.rng.IntN(4) {
		near := w.pick(reachable(w.given[0], 2)...)
		w.patterns = append(w.patterns, w.pick("", "", "!")+w.pick("*.mp4", "c", near, filepath.Dir(near)+"/*"))
	}
	return w
}

func reachable(at string, depth int) []string {
	out := []string{at}
	if items, err := os.ReadDir(at); err == nil && depth > 0 {
		for _, item := range items {
			out = append(out, reachable(at+"/"+item.Name(), depth-1)...)
		}
	}
	return out
}

// excluded is the model of patterns.
func (w *world) excluded(path string) (out bool) {
	for _, p := range w.patterns {
		p, negated := strings.CutPrefix(p, "!")
		whole, _ := filepath.Match(p, path)
		if last, _ := filepath.Match(p, filepath.Base(path)); whole || last {
			out = !negated
		}
	}
	return out
}

// wanted is the model of a backup: the files at or below a path.
func (w *world) wanted(at string) (files []string) {
	items, err := os.ReadDir(at)
	if err != nil {
		return []string{at}
	}
	if _, err := os.Stat(at + "/.skip"); err == nil {
		return nil
	}
	for _, item := range items {
		if p := at + "/" + item.Name(); item.Type()&fs.ModeSymlink == 0 && !w.excluded(p) {
			files = append(files, w.wanted(p)...)
		}
	}
	return files
}

// read returns what each path leads to.
func (w *world) read() map[string]string {
	out := map[string]string{}
	for _, p := range w.all {
		text, err := os.ReadFile(p)
		out[p] = fmt.Sprint(string(text), err)
	}
	return out
}

func (w *world) checkStored(t *testing.T, m *snapshottest.MemStore, root seal.ChunkID, scope snapshot.Scope) {
	stored := map[string]bool{}
	for _, p := range snapshottest.Paths(t, m, root, w.dir) {
		target, _ := filepath.EvalSymlinks(p)
		kind := snapshottest.Find(t, m, root, p).Type
		stored[target] = stored[target] || kind == snapshot.File || kind == snapshot.Dir && scope.Covers(p)
		if kind == snapshot.File && !scope.Covers(p) {
			t.Errorf("%s is stored outside the scope", p)
		}
	}
	for _, given := range w.given {
		files := w.wanted(given)
		if link, _ := snapshot.LinkOn(t.Context(), m.Source(), root, given); link != "" && len(files) > 0 {
			files = []string{given} // stored elsewhere, under the patterns for that place
		}
		for _, p := range files {
			if target, _ := filepath.EvalSymlinks(p); !stored[target] {
				t.Errorf("%s is not stored", p)
			}
		}
	}
}

// What was named is stored, and restoring it in place right away loses nothing, whatever the options.
func TestBackupThenRestoreLosesNothing(t *testing.T) {
	for seed := range uint64(100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, m := newWorld(t, seed), snapshottest.NewMemStore()
			t.Log(w.given, w.patterns)
			root, o := scoped(t, m, Options{Exclude: snapshottest.Matcher(t, w.patterns...), ExcludeIfPresent: []string{".skip"}}, w.given...)
			w.checkStored(t, m, root, snapshot.NewScope(o.Paths, o.Omitted))
			before := w.read()
			folders := slices.DeleteFunc(snapshottest.Paths(t, m, root, w.dir), func(p string) bool { return snapshottest.Find(t, m, root, p).Type != snapshot.Dir })
			for range 4 {
				o.Target, o.Delete, o.Overwrite = w.pick(folders...), w.rng.IntN(4) > 0, restorer.Overwrite(w.rng.IntN(4))
				o.Exclude = snapshottest.Matcher(t, w.patterns[:w.rng.IntN(len(w.patterns)+1)]...)
				o.Include = snapshottest.Matcher(t, strings.Fields(w.pick("", "", "", "a", "*.mp4"))...)
				r := restorer.Restorer{Source: m.Source(), Options: o}
				sum, err := r.Restore(t.Context(), root, o.Target)
				if err != nil && !errors.Is(err, snapshot.ErrDeleteAround) || sum.Deleted+sum.Undeleted > 0 {
					t.Fatalf("%s: %+v %v", o.Target, sum, err)
				}
				snapshottest.Compare(t, before, w.read())
			}
		})
	}
}

func TestDeleteFollowsTheBackupsRules(t *testing.T) {
	for _, recorded := range []bool{true, false} {
		dir, m := t.TempDir(), snapshottest.NewMemStore()
		plant(t, dir, "anna/doc anna/v.mp4 bob/x")
		exclude := snapshottest.Matcher(t, "*.mp4", dir+"/*", "!"+dir+"/anna")
		root, o := scoped(t, m, Options{Exclude: exclude, ExcludeIfPresent: []string{".skip"}}, dir)
		plant(t, dir, "anna/new/v.mp4 carl/x")
		if recorded {
			plant(t, dir, "anna/marked/.skip anna/marked/x")
		} else {
			o.Omitted, o.Exclude = nil, exclude
		}
		want := snapshottest.ListDir(t, dir)
		plant(t, dir, "anna/extra anna/new/extra")
		o.Target, o.Delete = dir, true
		restore(t, m, root, dir, o)
		if got := snapshottest.ListDir(t, dir); !slices.Equal(got, want) {
			t.Errorf("recorded %v: %q remain", recorded, got)
		}
	}
}

func TestDeleteWithoutAFullRecord(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "srv/x srv/y disk/shop/y disk/other srv/data>../disk")
	root, o := scoped(t, m, Options{Exclude: snapshottest.Matcher(t, strings.Repeat("z", snapshot.MaxOmitted), "x")}, dir+"/srv", dir+"/srv/data/shop")
	for target, record := range map[string]*snapshot.Omitted{"/srv/data": nil, "/srv": o.Omitted} {
		o.Target, o.Delete, o.Omitted, o.Exclude = dir+target, true, record, snapshottest.Matcher(t, "/data")
		if sum := restore(t, m, root, o.Target, o); sum.Deleted > 0 {
			t.Errorf("%s: %+v", target, sum)
		}
	}
}

func TestExcludeByFullPath(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "x uploads/old")
	root, o := scoped(t, m, Options{}, dir)
	snapshottest.PutFile(t, dir+"/uploads/old", "changed")
	plant(t, dir, "uploads/new logs/new")
	o.Target, o.Delete, o.Exclude = dir, true, snapshottest.Matcher(t, dir+"/uploads", filepath.Dir(dir)+"/*/logs")
	if sum := restore(t, m, root, dir, o); sum.Deleted+sum.Files > 0 || o.Exclude.Unmatched() != nil {
		t.Errorf("%+v, unmatched %q", sum, o.Exclude.Unmatched())
	}
}

func TestNamedLinkIsFollowed(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "disk/shop/releases/2/app srv>disk disk/shop/current>releases/2")
	shop := dir + "/srv/shop"
	for _, o := range []Options{
		{Exclude: snapshottest.Matcher(t, shop+"/releases")},
		{Exclude: snapshottest.Matcher(t, shop+"/releases/2/*")},
		{Exclude: snapshottest.Matcher(t, "releases"), Listed: []string{shop + "/current"}},
	} {
		root, _ := scoped(t, m, o, shop, shop+"/current")
		snapshottest.Find(t, m, root, shop+"/current/app")
	}
}

func TestNamedDataBeatsALink(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	plant(t, dir, "disk/db disk/shop/x srv/db>../disk/db srv/data>../disk")
	old := []unix.Timeval{{Sec: 1e9}, {Sec: 1e9}}
	must(t, errors.Join(unix.Lutimes(dir+"/srv/db", old), unix.Lutimes(dir+"/srv/data", old)))
	jobs := [][]string{{dir + "/srv"}, {dir + "/srv/db", dir + "/srv/data/shop"}}
	for when := range restorer.Overwrite(4) {
		for _, order := range [][]int{{0, 1}, {1, 0}} {
			target, shared := t.TempDir(), restorer.NewShared()
			for _, i := range order {
				root, o := scoped(t, m, Options{}, jobs[i]...)
				o.Target, o.Overwrite, o.Shared, o.Beside = target, when, shared, []snapshot.Scope{snapshot.NewScope(jobs[1-i], nil)}
				restore(t, m, root, dir, o)
			}
			snapshottest.WantFile(t, target+"/srv/db", dir+"/disk/db")
			snapshottest.WantFile(t, target+"/srv/data/shop/x", dir+"/disk/shop/x")
		}
	}
	root, o := scoped(t, m, Options{}, dir+"/srv/db")
	o.Target = dir
	restore(t, m, root, dir, o)
	_, err := os.Readlink(dir + "/srv/db") // in place, a link to the unchanged file stays
	must(t, err)
}

func TestWindowsPaths(t *testing.T) {
	for path, want := range map[string]string{`C:\Users\anna`: "/C/Users/anna", `D:\`: "/D", `\\nas\shop\a`: "/nas_shop/a", `\\?\C:\a`: "/?_C/a", `/C:\a`: `/C:\a`} {
		if got := snapshot.PathIn(path); got != want {
			t.Errorf("%s: %s", path, got)
		}
	}
	if s := snapshot.NewScope([]string{`C:\Users\anna`}, nil); s.Listed("/C/Users") || !s.Listed("/C/Users/anna") {
		t.Errorf("%+v", s)
	}
}

func TestMountWithANamedFile(t *testing.T) {
	for _, oneFS := range []bool{false, true} {
		dir := dirForMounts(t)
		disk := dir + "/disk"
		must(t, os.Mkdir(disk, 0o755))
		if err := unix.Mount("none", disk, "tmpfs", 0, ""); err != nil {
			t.Skip("mount:", err)
		}
		t.Cleanup(func() { _ = unix.Unmount(disk, unix.MNT_DETACH) })
		plant(t, dir, "x disk/db disk/other")
		given := []string{dir, disk + "/db"}
		a := Archiver{Sink: snapshottest.NewMemStore(), Options: Options{Listed: given, OneFileSystem: oneFS}}
		_, _, _, err := a.Paths(t.Context(), given)
		must(t, errors.Join(err, unix.Unmount(disk, unix.MNT_DETACH)))
		if snapshot.NewScope(given, a.Omitted()).Omits(disk+"/other") != oneFS {
			t.Errorf("one file system %v: omitted %q", oneFS, a.Omitted().Paths)
		}
		here, _ := a.Mounted()
		a.Options.WasMounted = func(p string) bool { return slices.Contains(here, p) }
		_, _, _, err = a.Paths(t.Context(), given)
		if _, gone := a.Mounted(); err != nil || !slices.Equal(gone, []string{disk}) {
			t.Errorf("one file system %v: gone %q, %v", oneFS, gone, err)
		}
	}
}

func TestMountPointDisappears(t *testing.T) {
	dir := t.TempDir()
	plant(t, dir, "copied/x")
	for path, missed := range map[string]bool{
		"/disk": true, "/media/anna/0b5e7a52-1c1d-4e0a-9c57-3f2b6d8e4a10": true, "/var/lib/docker": true,
		"/copied": false, "/excluded/disk": false, "-beside": false, "/snap/core/17": false,
		"/var/lib/docker/zfs/graph/1": false, "/k/pods/0b5e7a52-1c1d-4e0a-9c57-3f2b6d8e4a10/volumes/x": false,
	} {
		a := Archiver{Options: Options{Exclude: snapshottest.Matcher(t, "excluded"), MountPoints: []string{dir + path}, WasMounted: func(p string) bool { return p == dir+path }}}
		_, _, _, err := a.Paths(t.Context(), []string{dir})
		if _, gone := a.Mounted(); err != nil || (len(gone) == 1) != missed {
			t.Errorf("%s: gone %q, %v", path, gone, err)
		}
	}
}

func TestMappedWriteChangesTimes(t *testing.T) {
	f, err := os.Create(t.TempDir() + "/db")
	must(t, err)
	defer f.Close()
	if filesys.IsMemory(f) || filesys.IsLayered(f) {
		t.Skip("this file system writes no pages back")
	}
	must(t, f.Truncate(4096))
	page, err := unix.Mmap(int(f.Fd()), 0, 4096, unix.PROT_WRITE, unix.MAP_SHARED)
	must(t, err)
	page[0] = 1
	old := time.Unix(1e9, 0)
	must(t, os.Chtimes(f.Name(), old, old))
	archive(t, snapshottest.NewMemStore(), Options{}, f.Name())
	page[0] = 2
	must(t, unix.Munmap(page))
	if info, err := f.Stat(); err != nil || info.ModTime().Equal(old) {
		t.Errorf("the write left no trace: %v", err)
	}
}
