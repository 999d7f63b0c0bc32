package archiver

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// An incremental run reads only what has changed, gives the same tree as a full
// one, and looks at each part of the earlier snapshot once.
func TestPrevious(t *testing.T) {
	rng := snapshottest.NewRandom(t)
	for round := range 3 {
		dir := t.TempDir()
		snapshottest.RandomTree(t, rng, dir, 150)
		for i := range 500 * (round % 2) { // a directory in parts
			snapshottest.PutFile(t, filepath.Join(dir, "parts", fmt.Sprintf("%04d", i)), "")
		}
		snapshottest.PutFile(t, dir+"/a", "one")
		snapshottest.PutFile(t, dir+"/z", "two")
		m := snapshottest.NewMemStore()
		first, _ := archive(t, m, Options{}, dir)
		all := m.Files

		m.Files, m.Reads = 0, 0
		p := NewPrevious(m.Source(), first, muchLater())
		var beside sync.WaitGroup
		if round > 0 {
			p.ReadBeside(&beside)
		}
		count := new(snapshot.Counters)
		second, _ := archive(t, m, Options{Unchanged: p.Unchanged, Counters: count}, dir)
		beside.Wait()
		if m.Files != 0 || p.Err() != nil || count.Skipped.Load() < int64(all) {
			t.Errorf("%d of %d files read again, %v", m.Files, all, p.Err())
		}
		if snapshottest.Find(t, m, first, dir).Tree != snapshottest.Find(t, m, second, dir).Tree {
			t.Error("another tree")
		}
		if m.Reads > len(m.Trees)+20 { // some to find the folder
			t.Errorf("%d reads of %d tree objects", m.Reads, len(m.Trees))
		}

		snapshottest.PutFile(t, dir+"/a", "ONE")     // same size
		snapshottest.PutFile(t, dir+"/n/new", "new") // new
		os.Remove(dir + "/z")                        // gone
		m.Files = 0
		p = NewPrevious(m.Source(), first, muchLater())
		third, _ := archive(t, m, Options{Unchanged: p.Unchanged}, dir)
		full, _ := archive(t, m, Options{}, dir)
		if snapshottest.Find(t, m, third, dir).Tree != snapshottest.Find(t, m, full, dir).Tree {
			t.Error("an incremental run gives another tree than a full one")
		}
	}
}

// Extended attributes that could not be read for the last snapshot are read again, and the files
// are not.
func TestPreviousPartly(t *testing.T) {
	dir := t.TempDir()
	path := dir + "/f"
	snapshottest.PutFile(t, path, "file")
	m := snapshottest.NewMemStore()
	root, _ := archive(t, m, Options{}, dir)
	p := NewPrevious(m.Source(), root, muchLater())
	root, _ = archive(t, m, Options{Unchanged: func(ctx context.Context, path string, n *snapshot.Node) (*snapshot.Node, bool) {
		old, same := p.Unchanged(ctx, path, n)
		old.Xattrs = []snapshot.Xattr{{Name: []byte("user.a"), Value: []byte("not what the file has")}}
		return old, same
	}}, dir)
	other := func(x snapshot.Xattr) bool { return string(x.Name) == "user.a" }
	if !slices.ContainsFunc(snapshottest.Find(t, m, root, path).Xattrs, other) {
		t.Fatal("the attributes are those of the file")
	}
	p = NewPrevious(m.Source(), root, muchLater())
	p.Partly, m.Files = true, 0
	root, _ = archive(t, m, Options{Unchanged: p.Unchanged}, dir)
	if n := snapshottest.Find(t, m, root, path); slices.ContainsFunc(n.Xattrs, other) || m.Files != 0 {
		t.Errorf("%+v, %d files were read", n, m.Files)
	}
}

// A file that keeps size and mtime but has another status change is read.
func TestPreviousCTime(t *testing.T) {
	dir := t.TempDir()
	path := dir + "/f"
	snapshottest.PutFile(t, path, "old")
	at := time.Unix(1e9, 5)
	os.Chtimes(path, at, at)
	m := snapshottest.NewMemStore()
	first, _ := archive(t, m, Options{}, dir)
	old := snapshottest.Find(t, m, first, path).CTime
	for { // the clock of the file system may be coarse
		snapshottest.PutFile(t, path, "new")
		os.Chtimes(path, at, at)
		info, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		if n, _, _ := filesys.NewOwners().Meta("f", info); n.CTime != old {
			break
		}
	}
	p := NewPrevious(m.Source(), first, muchLater())
	second, _ := archive(t, m, Options{Unchanged: p.Unchanged}, dir)
	if string(snapshottest.Find(t, m, first, path).Content) == string(snapshottest.Find(t, m, second, path).Content) {
		t.Error("the old content was taken over")
	}
}

// The nodes of each part of a directory come into sight once, before the first
// question about one of them is answered.
func TestPreviousAhead(t *testing.T) {
	m := snapshottest.NewMemStore()
	inner, outer := snapshottest.Numbered(900), snapshottest.Numbered(3000)
	for i := range inner {
		inner[i].Name = fmt.Appendf(nil, "in%s", inner[i].Name)
	}
	outer = append(outer, snapshot.Node{Name: []byte("z"), Type: snapshot.Dir, Tree: m.PutTree(t, inner...)})
	p := NewPrevious(m.Source(), m.PutTree(t, outer...), muchLater())
	seen := map[string]int{}
	parts := 0
	p.Ahead = func(nodes []snapshot.Node) {
		parts++
		for i := range nodes {
			seen[string(nodes[i].Name)]++
		}
	}
	ask := func(path string, i int) {
		t.Helper()
		old, ok := p.Unchanged(t.Context(), path, &snapshot.Node{Type: snapshot.File, MTime: snapshot.Time{int64(i), 0}})
		if !ok || seen[string(old.Name)] != 1 {
			t.Fatalf("%s: %v, seen %d times", path, ok, seen[string(old.Name)])
		}
	}
	for i := range 3000 {
		ask(fmt.Sprintf("/%06d", i), i)
	}
	for i := range 900 {
		ask(fmt.Sprintf("/z/in%06d", i), i)
	}
	if len(seen) != 3901 || parts < 4 || parts > 3901/snapshot.PartNodes {
		t.Errorf("%d nodes in %d parts", len(seen), parts)
	}
}

// Questions in any order get the same answers.
func TestPreviousOutOfOrder(t *testing.T) {
	m := snapshottest.NewMemStore()
	inner := m.PutTree(t, snapshottest.Numbered(900)...)
	root := m.PutTree(t, snapshot.Node{Name: []byte("a"), Type: snapshot.Dir, Tree: inner}, snapshot.Node{Name: []byte("b"), Type: snapshot.Dir, Tree: inner})
	p := NewPrevious(m.Source(), root, muchLater())
	rng := snapshottest.NewRandom(t)
	for range 300 {
		i := rng.IntN(1000)
		path := fmt.Sprintf("/%c/%06d", 'a'+rng.IntN(3), i)
		n := snapshot.Node{Type: snapshot.File, MTime: snapshot.Time{int64(i), 0}}
		old, ok := p.Unchanged(t.Context(), path, &n)
		if want := i < 900 && !strings.HasPrefix(path, "/c"); ok != want {
			t.Fatalf("%s: %v", path, ok)
		}
		if ok && !strings.HasSuffix(path, string(old.Name)) {
			t.Fatalf("%s: %s", path, old.Name)
		}
	}
	if _, ok := p.Unchanged(t.Context(), "/", &snapshot.Node{Type: snapshot.File}); ok {
		t.Error("the root is a file")
	}
	if p.Err() != nil {
		t.Error(p.Err())
	}
	clear(m.Trees)
	p = NewPrevious(m.Source(), root, muchLater())
	if _, ok := p.Unchanged(t.Context(), "/a/000001", &snapshot.Node{Type: snapshot.File, MTime: snapshot.Time{1, 0}}); ok || p.Err() == nil {
		t.Error("a source without the snapshot answers")
	}
}
