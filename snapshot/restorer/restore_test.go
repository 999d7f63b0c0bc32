package restorer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

func TestRestoreSubpaths(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	for subpath, want := range map[string]string{
		"":                         "srv srv/shop srv/shop/data.db srv/shop/link srv/shop/web srv/shop/web/index.html srv/shop/web/style.css",
		"/":                        "srv srv/shop srv/shop/data.db srv/shop/link srv/shop/web srv/shop/web/index.html srv/shop/web/style.css",
		"/srv/shop":                "data.db link web web/index.html web/style.css",
		"srv/shop/web/":            "index.html style.css",
		"/srv/shop/web/index.html": "index.html",
		"/srv/shop/link":           "link",
	} {
		target := filepath.Join(t.TempDir(), "new/target")
		sum := restore(t, m, root, subpath, Options{Target: target})
		if got := strings.Join(snapshottest.ListDir(t, target), " "); got != want {
			t.Errorf("%q:\n got %s\nwant %s", subpath, got, want)
		}
		if sum.Failed != 0 || sum.Files+sum.Dirs+sum.Others != int64(strings.Count(want, " ")+1) {
			t.Errorf("%q: %+v", subpath, sum)
		}
	}
	r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir()}}
	for _, subpath := range []string{"/gone", "/srv/shop/link/x", "/srv/shop/data.db/x", "/srv/../srv"} {
		if _, err := r.Restore(t.Context(), root, subpath); !errors.Is(err, snapshot.ErrNotFound) {
			t.Errorf("%q: %v", subpath, err)
		}
	}
}

func TestRestoreIncludeExclude(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	for _, c := range []struct{ include, exclude, want string }{
		{"", "web", "srv srv/shop srv/shop/data.db srv/shop/link"},
		{"*.html", "", "srv srv/shop srv/shop/web srv/shop/web/index.html"},
		{"/srv/shop/web", "*.css", "srv srv/shop srv/shop/web srv/shop/web/index.html"},
		{"nothing", "", ""},
		{"/srv/shop/data.db", "", "srv srv/shop srv/shop/data.db"},
	} {
		o := Options{Target: t.TempDir(), Include: snapshottest.Matcher(t, strings.Fields(c.include)...), Exclude: snapshottest.Matcher(t, strings.Fields(c.exclude)...)}
		m.Reads = 0
		sum := restore(t, m, root, "", o)
		if got := strings.Join(snapshottest.ListDir(t, o.Target), " "); got != c.want {
			t.Errorf("%+v:\n got %s", c, got)
		}
		if c.include == "/srv/shop/data.db" && m.Reads != 3 { // the root, srv, shop
			t.Errorf("%d tree objects read for one file", m.Reads)
		}
		if dirs := int64(len(snapshottest.ListDir(t, o.Target))) - sum.Files - sum.Others; dirs != sum.Dirs {
			t.Errorf("%+v: %+v", c, sum)
		}
	}
	// The directories on the way get their metadata.
	target := t.TempDir()
	restore(t, m, root, "", Options{Target: target, Include: snapshottest.Matcher(t, "data.db")})
	if info, err := os.Stat(target + "/srv"); err != nil || info.Mode().Perm() != 0o711 || info.ModTime().Unix() != 16 {
		t.Error(info, err)
	}
}

func TestRestoreDryRun(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	target := filepath.Join(t.TempDir(), "target")
	var seen []string
	o := Options{Target: target, DryRun: true, Progress: func(e snapshot.Event) { seen = append(seen, e.Path) }}
	sum := restore(t, m, root, "", o)
	if _, err := os.Lstat(target); err == nil {
		t.Error("the target was made")
	}
	if sum.Files != 3 || sum.Dirs != 3 || sum.Others != 1 || sum.Bytes != 12009 || len(seen) != 7 {
		t.Errorf("%+v %q", sum, seen)
	}
	restore(t, m, root, "", Options{Target: target})
	before := snapshottest.Describe(t, target)
	sum = restore(t, m, root, "", o)
	if sum.Files != 0 || sum.Skipped != 4 || sum.Bytes != 0 {
		t.Errorf("%+v", sum)
	}
	snapshottest.Compare(t, before, snapshottest.Describe(t, target))
}

// A second run finds everything in its place; what differs is restored again.
func TestRestoreIfChanged(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	target := t.TempDir()
	restore(t, m, root, "/srv/shop", Options{Target: target, Overwrite: IfChanged})
	want := snapshottest.Describe(t, target)
	snapshottest.PutFile(t, target+"/mine", "mine")
	snapshottest.PutFile(t, target+"/data.db", "other")
	if err := os.Chmod(target+"/web/style.css", 0o600); err != nil {
		t.Fatal(err)
	}
	os.Remove(target + "/link")
	os.Symlink("elsewhere", target+"/link")
	sum := restore(t, m, root, "/srv/shop", Options{Target: target, Overwrite: IfChanged})
	if sum.Files != 1 || sum.Others != 1 || sum.Skipped != 2 || sum.Bytes != 12000 {
		t.Errorf("%+v", sum)
	}
	snapshottest.WantFile(t, target+"/mine", "mine")
	os.Remove(target + "/mine")
	snapshottest.Compare(t, want, snapshottest.Describe(t, target))
}

func TestRestoreOverwrite(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	for _, o := range []Overwrite{IfChanged, Always, Never} {
		target := t.TempDir()
		snapshottest.PutFile(t, target+"/data.db", "mine")
		snapshottest.PutFile(t, target+"/web/style.css", "css") // same size, another time
		opt := Options{Target: target, Overwrite: o}
		restore(t, m, root, "/srv/shop", opt)
		info, err := os.Stat(target + "/data.db")
		if err != nil {
			t.Fatal(err)
		}
		if mine := info.Size() == 4; mine != (o == Never) {
			t.Errorf("%s: data.db has %d bytes", o, info.Size())
		}
		snapshottest.WantFile(t, target+"/web/index.html", "<html>")
		sum := restore(t, m, root, "/srv/shop", opt)
		if o == Always && sum.Files != 3 || o != Always && sum.Skipped != 4 {
			t.Errorf("%s: %+v", o, sum)
		}
		if back, err := ParseOverwrite(o.String()); err != nil || back != o {
			t.Errorf("%s: %v", o, err)
		}
	}
	if _, err := ParseOverwrite("sometimes"); err == nil {
		t.Error("any word will do")
	}
}

// Things of another kind in the way are left alone and listed; Always removes
// them, if that removes nothing else.
func TestRestoreInTheWay(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	prepare := func() string {
		target := t.TempDir()
		snapshottest.PutFile(t, target+"/web", "a file where a directory is wanted")
		snapshottest.PutFile(t, target+"/data.db/x", "a full directory where a file is wanted")
		if err := os.Mkdir(target+"/link", 0o755); err != nil {
			t.Fatal(err)
		}
		return target
	}
	for _, o := range []Overwrite{IfChanged, Always, Never} {
		target := prepare()
		r := Restorer{Source: m.Source(), Options: Options{Target: target, Overwrite: o}}
		sum, err := r.Restore(t.Context(), root, "/srv/shop")
		if err != nil {
			t.Fatal(err)
		}
		var failed []string
		for _, f := range sum.Failures {
			if !errors.Is(f.Err, snapshot.ErrInTheWay) {
				t.Errorf("%s: %s: %v", o, f.Path, f.Err)
			}
			failed = append(failed, strings.TrimPrefix(f.Path, "/srv/shop/"))
		}
		want := map[Overwrite]string{IfChanged: "data.db link web", Always: "data.db", Never: "web"}
		if got := strings.Join(failed, " "); got != want[o] {
			t.Errorf("%s: failed %q, want %q", o, got, want[o])
		}
		snapshottest.WantFile(t, target+"/data.db/x", "a full directory where a file is wanted")
		if o != Always {
			snapshottest.WantFile(t, target+"/web", "a file where a directory is wanted")
		} else {
			snapshottest.WantFile(t, target+"/web/index.html", "<html>")
		}
		for _, name := range snapshottest.ListDir(t, target) {
			if strings.Contains(name, ".holdfast-") {
				t.Errorf("%s: %s is left", o, name)
			}
		}
	}
}

// A file that cannot be fetched leaves nothing under its name; the rest is there.
func TestRestoreMissingData(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	lost := errors.New("out of reach")
	n := snapshottest.Find(t, m, root, "/srv/shop/data.db")
	last := snapshot.RowAt(n.Content, len(n.Content)/snapshot.RowSize-1).ID
	m.FailChunk = func(id seal.ChunkID) error {
		if id == last {
			return lost
		}
		return nil
	}
	target := t.TempDir()
	r := Restorer{Source: m.Source(), Options: Options{Target: target}}
	sum, err := r.Restore(t.Context(), root, "/srv/shop")
	if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, lost) || sum.Failures[0].Path != "/srv/shop/data.db" {
		t.Errorf("%+v %v", sum, err)
	}
	if got := strings.Join(snapshottest.ListDir(t, target), " "); got != "link web web/index.html web/style.css" {
		t.Error(got)
	}
	m.FailChunk = nil
	if sum := restore(t, m, root, "/srv/shop", Options{Target: target}); sum.Files != 1 || sum.Skipped != 3 {
		t.Errorf("continued: %+v", sum)
	}
	for id := range m.Trees {
		if tree, _ := snapshot.ParseTree(m.Trees[id]); tree.Kind == snapshot.Nodes && string(tree.Nodes[0].Name) == "index.html" {
			delete(m.Trees, id)
		}
	}
	sum, err = r.Restore(t.Context(), root, "/srv/shop")
	if err != nil || sum.Failed != 1 || sum.Failures[0].Path != "/srv/shop/web" {
		t.Errorf("a directory out of reach: %+v %v", sum, err)
	}
	if _, err := r.Restore(t.Context(), seal.ChunkID{9}, ""); err == nil {
		t.Error("a root out of reach is no error")
	}
}

func TestRestoreCancelled(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for i := range 300 {
		nodes = append(nodes, m.PutFile(t, fmt.Sprintf("%03d", i), []byte(fmt.Sprint(i))))
	}
	root := m.PutTree(t, nodes...)
	ctx, cancel := context.WithCancelCause(t.Context())
	stop := errors.New("stop")
	done := 0
	r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir(), Progress: func(e snapshot.Event) {
		if done++; done == 50 {
			cancel(stop)
		}
	}}}
	sum, err := r.Restore(ctx, root, "")
	if !errors.Is(err, stop) || sum.Files == 0 || sum.Files == 300 || sum.Failed != 0 {
		t.Errorf("%+v %v", sum, err)
	}
	for _, name := range snapshottest.ListDir(t, r.Options.Target) {
		snapshottest.WantFile(t, filepath.Join(r.Options.Target, name), strings.TrimLeft(name[:2], "0")+name[2:])
	}
}

// Verify finds a file that seems the same and is not, and replaces it.
func TestRestoreVerify(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	target := t.TempDir()
	o := Options{Target: target, Verify: true, Check: Check, Overwrite: IfChanged}
	restore(t, m, root, "/srv/shop", o)
	path := target + "/data.db"
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	snapshottest.PutFile(t, path, strings.Repeat("DATA", 3000))
	if err := os.Chtimes(path, time.Time{}, info.ModTime()); err != nil {
		t.Fatal(err)
	}
	if sum := restore(t, m, root, "/srv/shop", Options{Target: target, Overwrite: IfChanged}); sum.Skipped != 4 {
		t.Errorf("%+v", sum)
	}
	if sum := restore(t, m, root, "/srv/shop", o); sum.Files != 1 || sum.Skipped != 3 {
		t.Errorf("%+v", sum)
	}
	snapshottest.WantFile(t, path, strings.Repeat("data", 3000))
	// If what was written does not pass, it gets no name.
	bad := errors.New("bad")
	o = Options{Target: t.TempDir(), Verify: true, Check: func(seal.Kind, seal.ChunkID, []byte) error { return bad }, Overwrite: IfChanged}
	r := Restorer{Source: m.Source(), Options: o}
	sum, err := r.Restore(t.Context(), root, "/srv/shop/web")
	if err != nil || sum.Failed != 2 || !errors.Is(sum.Failures[0].Err, snapshot.ErrVerify) || len(snapshottest.ListDir(t, o.Target)) != 0 {
		t.Errorf("%+v %v %q", sum, err, snapshottest.ListDir(t, o.Target))
	}
	r.Options.Check = nil
	if _, err := r.Restore(t.Context(), root, ""); err == nil {
		t.Error("verified with nothing")
	}
}

// A source that gives wrong lengths is found out, file by file.
func TestRestoreWrongContent(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	for id, p := range m.DataChunks {
		m.DataChunks[id] = append(p[:len(p):len(p)], 'x')
	}
	r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir()}}
	sum, err := r.Restore(t.Context(), root, "/srv/shop/web")
	if err != nil || sum.Failed != 2 || !errors.Is(sum.Failures[0].Err, snapshot.ErrContent) || len(snapshottest.ListDir(t, r.Options.Target)) != 0 {
		t.Errorf("%+v %v", sum, err)
	}
}

// The source hears of all chunks that will be asked for.
func TestRestoreExpects(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := snapshottest.Shop(t, m)
	restore(t, m, root, "", Options{Target: t.TempDir()})
	for id := range m.DataChunks {
		if !m.Expected[id] {
			t.Errorf("chunk %s came unexpected", id)
		}
	}
}

// Many failures are counted, and the first ones named.
func TestRestoreManyFailures(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for i := range snapshot.MaxFailures + 100 {
		n := m.PutFile(t, fmt.Sprintf("%05d", i), []byte("x"))
		nodes = append(nodes, n)
	}
	root := m.PutTree(t, nodes...)
	clear(m.DataChunks)
	r := Restorer{Source: m.Source(), Options: Options{Target: t.TempDir()}}
	sum, err := r.Restore(t.Context(), root, "")
	if err != nil || sum.Failed != snapshot.MaxFailures+100 || len(sum.Failures) != snapshot.MaxFailures {
		t.Errorf("%d failed, %d named, %v", sum.Failed, len(sum.Failures), err)
	}
	if !slices.IsSortedFunc(sum.Failures, func(a, b snapshot.Failure) int { return strings.Compare(a.Path, b.Path) }) {
		t.Error("not by path")
	}
}
