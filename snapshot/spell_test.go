package snapshot

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

const composed, decomposed = "M\u00fcller", "Mu\u0308ller"

func TestSpell(t *testing.T) {
	m := newMemStore()
	dir := func(name string, nodes ...Node) Node {
		return Node{Name: []byte(name), Type: Dir, Tree: m.tree(t, nodes...)}
	}
	root := m.tree(t,
		dir("C", dir("Shop", dir("Cache"))),
		dir(decomposed, dir("a\nb"), dir("caf\xe9")),
		dir("both", dir(decomposed), dir(composed), dir("x\xfe"), dir("x\xff")))
	unix, windows := Snapshot{Root: root}, Snapshot{Root: root, Paths: [][]byte{[]byte(`C:\Shop`)}}
	for _, c := range []struct {
		in          Snapshot
		typed, want string
	}{
		{unix, "/" + composed + `/a\nb`, "/" + decomposed + "/a\nb"},
		{unix, "/" + composed + "/caf\uFFFD", "/" + decomposed + "/caf\xe9"},
		{unix, "/" + composed + "/absent/x", "/" + decomposed + "/absent/x"},
		{unix, "/both/" + composed, "/both/" + composed},
		{unix, "/both/" + decomposed, "/both/" + decomposed},
		{unix, `/both/x\xff`, "/both/x\xff"},
		{unix, "/c/shop", "/c/shop"},
		{windows, `/c/shop\CACHE`, "/C/Shop/Cache"},
		{windows, "/", "/"},
	} {
		if got, err := c.in.Spell(t.Context(), m.source(), c.typed); got != c.want || err != nil {
			t.Errorf("%+q: %+q, %v", c.typed, got, err)
		}
	}
	if _, err := unix.Spell(t.Context(), m.source(), "/both/x\uFFFD"); !errors.Is(err, ErrSpelling) {
		t.Errorf("one of two look-alikes was taken: %v", err)
	}
}

func TestPatternsMatchAsShown(t *testing.T) {
	for _, c := range []struct{ pattern, yes, no string }{
		{"Tax [2025].pdf", "/d/Tax [2025].pdf", "/d/Tax [2].pdf"},
		{"Tax [2025].pdf", "/d/Tax 2.pdf", "/d/Tax 2025.pdf"},
		{"/[!old]/*[1]*", "/[!old]/a[1].txt", "/[!old]/a.txt"},
		{"a[*]", "/a*", "/a[b]"},
		{"a[[]1", "/a[1", "/a1"},
		{composed + "*", "/" + decomposed + ".pdf", "/Muller.pdf"},
		{"/" + decomposed + "/**/" + composed, "/" + composed + "/x/" + decomposed, "/x/" + composed},
		{"M?ller", "/" + decomposed, "/Mller"},
		{`a\nb`, "/a\nb", "/a\tb"},
		{`a\*`, "/a*", `/a\b`},
	} {
		if m := matcher(t, c.pattern); !m.Match(c.yes) || m.Match(c.no) || !m.Below(filepath.ToSlash(filepath.Dir(c.yes))) {
			t.Errorf("%+q: %v for %+q, %v for %+q", c.pattern, m.Match(c.yes), c.yes, m.Match(c.no), c.no)
		}
	}
	m := matcher(t, "a", "b", "!a", "!c")
	m.Step(m.Start(), "a")
	if got := m.Unmatched(); !slices.Equal(got, []string{"b", "!c"}) {
		t.Errorf("unmatched: %q", got)
	}
}

// What a backup has left out for looking like a pattern is not deleted by a restore. What an earlier
// release has left out is not deleted for looking like a pattern that takes back.
func TestDeleteSparesWhatWasExcludedAsShown(t *testing.T) {
	m, dir := newMemStore(), t.TempDir()
	names := []string{decomposed, "Tax [2025].pdf"}
	for _, name := range append(names, "kept") {
		putFile(t, filepath.Join(dir, name), "x")
	}
	a := Archiver{Sink: m, Options: ArchiveOptions{Exclude: matcher(t, composed, "Tax [2025].pdf")}}
	root, stats, _, err := a.Paths(t.Context(), []string{dir})
	if err != nil || stats.Files != 1 {
		t.Fatal(stats, err)
	}
	putFile(t, filepath.Join(dir, "extra"), "x")
	for _, record := range []*Omitted{a.Omitted(), {Exclude: [][]byte{[]byte("[MT]*"), []byte("!" + composed), []byte("!Tax [2025].pdf")}}} {
		restore(t, m, root, PathIn(dir), RestoreOptions{Target: dir, Delete: true, Paths: []string{dir}, Omitted: record})
		for _, name := range append(names, "extra") {
			if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) == (name == "extra") {
				t.Errorf("%+q: %v", name, err)
			}
		}
	}
}
