package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func module(t *testing.T, name string, files map[string]string) string {
	t.Helper()
	dir, all := filepath.Join(t.TempDir(), name), fstest.MapFS{"go.mod": {Data: []byte("module example\n\ngo 1.24\n")}}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, all); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCheck(t *testing.T) {
	old := module(t, "v1", map[string]string{
		"a/a.go": `package a
			type Moved struct{ Kept, Lost int }
			func (*Moved) Stays(Moved) {}
			func (*Moved) Goes() {}
			type Renamed struct{ N int }
			type Shell struct{ *Moved }
			func Follows(func(m Moved), chan Renamed) []*Moved
			func Swapped(Moved)
			func Listed(int)
			func Fine()`,
		"gone/gone.go":    "package gone",
		"internal/i/i.go": "package i; func Private()",
	})
	today := module(t, "today", map[string]string{
		"a/a.go": `package a
			import "example/b"
			type Moved = b.Moved
			type Renamed = b.Other
			type Shell struct{ *b.Moved }
			func Follows(func(other b.Moved), chan b.Other) []*Moved
			func Swapped(b.Other)
			func Listed(string)
			func Fine()`,
		"b/b.go": `package b
			type Moved struct{ Kept, Added int }
			func (*Moved) Stays(Moved) {}
			type Other struct{ N string }
			func Renamed()`,
		"page.md": "## Since v1\n| `a.Listed`, `a.Fine` | `a.Swapped` |\n## Since v2\n| `a.Moved.Lost` | |\n",
	})
	wantChanges(t, old, today, "a.Fine", "a.Moved.Goes", "a.Moved.Lost", "a.Renamed.N", "a.Shell.Goes", "a.Shell.Lost", "a.Swapped", "gone")
}

func TestInternalTypesMayMoveButKeepTheirMembers(t *testing.T) {
	old := module(t, "v1", map[string]string{
		"a/a.go": `package a
			import ("example/internal/view"; "example/internal/stays")
			type Status struct{ Buckets *view.Summary }
			func List() map[string][]view.Summary
			func Split(view.Summary)
			func Key() stays.Key`,
		"internal/view/view.go": `package view
			type Summary struct{ Kept, Lost int; hidden Unseen }
			func (Summary) Rows(func(Row)) {}
			func (*Summary) Goes() {}
			type Row struct{ Name string; Size int }
			type Unseen struct{ N int }
			func Private()`,
		"internal/stays/stays.go": "package stays; type Key int; func (Key) Hex() string",
	})
	today := module(t, "today", map[string]string{
		"a/a.go": `package a
			import ("example/internal/deep/seen"; "example/internal/stays")
			type Status struct{ Buckets *seen.Totals }
			func List() map[string][]seen.Totals
			func Split(seen.Row)
			func Key() stays.Key`,
		"internal/deep/seen/seen.go": `package seen
			type Totals struct{ Kept, Added int }
			func (Totals) Rows(func(Row)) {}
			type Row struct{ Name string; Size int64 }`,
		"internal/stays/stays.go": "package stays; type Key int",
		"page.md":                 "",
	})
	wantChanges(t, old, today, "a.Split", "stays.Key.Hex", "view.Row.Size", "view.Summary.Goes", "view.Summary.Lost")
}

func wantChanges(t *testing.T, old, today string, want ...string) {
	t.Helper()
	err := check(today, filepath.Join(today, "page.md"), []string{"a", "gone"}, []string{old})
	if err == nil {
		t.Fatal("no change is found")
	}
	var got []string
	for line := range strings.Lines(err.Error()) {
		got = append(got, strings.Split(line, ": ")[1])
	}
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("want %v:\n%v", want, err)
	}
}
