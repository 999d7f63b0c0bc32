package archiver

import (
	"fmt"
	"maps"
	"os"
	"path"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
	"holdfast/snapshot/treepath"
)

// A dry run and a backup find the changes that a comparison of the stored trees finds.
func TestChanges(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	snapshottest.RandomTree(t, snapshottest.NewRandom(t), dir, 100)
	for i := range 500 {
		snapshottest.PutFile(t, fmt.Sprintf("%s/parts/%04d", dir, i), "")
	}
	for _, name := range []string{"deep/er/edited", "retyped", "first/skip", "first/z", "last/a", "last/skip", "only/skip"} {
		snapshottest.PutFile(t, dir+"/"+name, "one")
	}
	before, _ := archive(t, m, Options{}, dir)
	must(t, os.Remove(dir+"/retyped"))
	snapshottest.PutFile(t, dir+"/retyped/new", "new")
	snapshottest.PutFile(t, dir+"/deep/er/edited", "longer")
	o := Options{Excludes: []func(string, *snapshot.Node) bool{func(p string, _ *snapshot.Node) bool { return path.Base(p) == "skip" }}}
	after, all := archive(t, m, o, dir)
	want := map[string]bool{}
	must(t, Since(t.Context(), m.Source(), before, after, func(p string, _ *snapshot.Node, existed bool) { want[p] = existed }))
	modified := int64(5 + strings.Count(dir, "/"))
	counts := snapshot.Changes{Files: snapshot.ChangeCounts{New: 1, Modified: 1, Unchanged: all.Files - 2}, Dirs: snapshot.ChangeCounts{New: 1, Modified: modified, Unchanged: all.Dirs - 1 - modified}}
	for name, sink := range map[string]snapshot.Sink{"dry run": nil, "backup": m} {
		got, a := map[string]bool{}, Archiver{Sink: sink, Options: o}
		a.Options.Progress = func(e snapshot.Event) {
			if e.Action == snapshot.Compared && e.Change != snapshot.ChangeNone {
				got[e.Path] = e.Change == snapshot.ChangeModified
			}
		}
		against := func(p *Previous) *snapshot.Changes {
			a.Options.Compare, a.Options.Unchanged = p, p.Unchanged
			_, _, _, err := a.Paths(t.Context(), []string{dir})
			must(t, err)
			return a.Changes()
		}
		if c := against(NewPrevious(m.Source(), before, muchLater())); c == nil || *c != counts || !maps.Equal(got, want) {
			t.Errorf("%s: %v %v, want %v %v", name, c, got, counts, want)
		}
		if c := against(NoPrevious()); c == nil || *c != (snapshot.Changes{Files: snapshot.ChangeCounts{New: all.Files}, Dirs: snapshot.ChangeCounts{New: all.Dirs}}) {
			t.Errorf("first %s: %v", name, c)
		}
		if c := against(NewPrevious(snapshottest.NewMemStore().Source(), before, muchLater())); c != nil {
			t.Errorf("%s against a lost tree: %v", name, c)
		}
	}
}

// Reading a directory again for each new name would take quadratic time.
func TestNewNamesReadNoDirectoryAgain(t *testing.T) {
	dir, m := t.TempDir(), snapshottest.NewMemStore()
	snapshottest.PutFile(t, dir+"/b", "")
	snapshottest.PutFile(t, dir+"/e", "")
	root, _ := archive(t, m, Options{}, dir)
	p := NewPrevious(m.Source(), root, muchLater())
	ask := func(names string) {
		for name := range strings.FieldsSeq(names) {
			if n := p.find(t.Context(), treepath.Split(dir+"/"+name)); (n != nil) != (name == "b" || name == "e") {
				t.Errorf("%s of %q: %v", name, names, n)
			}
		}
	}
	ask("a")
	reads := m.Reads
	if ask("a b b c c d d e e f f"); m.Reads != reads {
		t.Errorf("%d more reads", m.Reads-reads)
	}
	ask("e c b a e b")
}
