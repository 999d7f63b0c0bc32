package snapshot

import (
	"fmt"
	"maps"
	"os"
	"path"
	"strings"
	"testing"
)

// A dry run and a backup find the changes that a comparison of the stored trees finds.
func TestChanges(t *testing.T) {
	dir, m := t.TempDir(), newMemStore()
	randomTree(t, newRandom(t), dir, 100)
	for i := range 500 {
		putFile(t, fmt.Sprintf("%s/parts/%04d", dir, i), "")
	}
	for _, name := range []string{"deep/er/edited", "retyped", "first/skip", "first/z", "last/a", "last/skip", "only/skip"} {
		putFile(t, dir+"/"+name, "one")
	}
	before, _ := archive(t, m, ArchiveOptions{}, dir)
	must(t, os.Remove(dir+"/retyped"))
	putFile(t, dir+"/retyped/new", "new")
	putFile(t, dir+"/deep/er/edited", "longer")
	o := ArchiveOptions{Excludes: []func(string, *Node) bool{func(p string, _ *Node) bool { return path.Base(p) == "skip" }}}
	after, all := archive(t, m, o, dir)
	want := map[string]bool{}
	must(t, Since(t.Context(), m.source(), before, after, func(p string, _ *Node, existed bool) { want[p] = existed }))
	modified := int64(5 + strings.Count(dir, "/"))
	counts := Changes{ChangeCounts{1, 1, all.Files - 2}, ChangeCounts{1, modified, all.Dirs - 1 - modified}}
	for name, sink := range map[string]Sink{"dry run": nil, "backup": m} {
		got, a := map[string]bool{}, Archiver{Sink: sink, Options: o}
		a.Options.Progress = func(e Event) {
			if e.Action == Compared && e.Change != ChangeNone {
				got[e.Path] = e.Change == ChangeModified
			}
		}
		against := func(p *Previous) *Changes {
			a.Options.Compare, a.Options.Unchanged = p, p.Unchanged
			_, _, _, err := a.Paths(t.Context(), []string{dir})
			must(t, err)
			return a.Changes()
		}
		if c := against(NewPrevious(m.source(), before, muchLater())); c == nil || *c != counts || !maps.Equal(got, want) {
			t.Errorf("%s: %v %v, want %v %v", name, c, got, counts, want)
		}
		if c := against(NoPrevious()); c == nil || *c != (Changes{ChangeCounts{New: all.Files}, ChangeCounts{New: all.Dirs}}) {
			t.Errorf("first %s: %v", name, c)
		}
		if c := against(NewPrevious(newMemStore().source(), before, muchLater())); c != nil {
			t.Errorf("%s against a lost tree: %v", name, c)
		}
	}
}

// Reading a directory again for each new name would take quadratic time.
func TestNewNamesReadNoDirectoryAgain(t *testing.T) {
	dir, m := t.TempDir(), newMemStore()
	putFile(t, dir+"/b", "")
	putFile(t, dir+"/e", "")
	root, _ := archive(t, m, ArchiveOptions{}, dir)
	p := NewPrevious(m.source(), root, muchLater())
	ask := func(names string) {
		for name := range strings.FieldsSeq(names) {
			if n := p.find(t.Context(), split(dir+"/"+name)); (n != nil) != (name == "b" || name == "e") {
				t.Errorf("%s of %q: %v", name, names, n)
			}
		}
	}
	ask("a")
	reads := m.reads
	if ask("a b b c c d d e e f f"); m.reads != reads {
		t.Errorf("%d more reads", m.reads-reads)
	}
	ask("e c b a e b")
}
