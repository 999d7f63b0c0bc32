package snapshot

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPatternFrom(t *testing.T) {
	for pattern, want := range map[string]string{
		"./tmp": "/srv/a [1]/tmp", "../tmp/*": "/srv/tmp/*", "!./tmp": "!/srv/a [1]/tmp", ".//x": "/srv/a [1]/x", "../../../../x": "/x",
		"tmp": "tmp", "/tmp": "/tmp", "*.o": "*.o", "./": "./", ".": ".", "../..": "../..", ".git": ".git", "!tmp": "!tmp",
	} {
		want = strings.Replace(want, "[1]", `\[1]`, 1)
		if got := PatternFrom("/srv/a [1]", pattern); got != want {
			t.Errorf("%q means %q, want %q", pattern, got, want)
		}
	}
	m := matcher(t, PatternFrom("/srv/a [1]*", "./tmp"))
	if !m.Match("/srv/a [1]*/tmp/x") || m.Match("/srv/a [1]*/shop/tmp") || m.Match("/srv/a 1/tmp") {
		t.Error("a name with wildcards is not matched as it is")
	}
}

// On Windows people type folders with backslashes: *\log means folders of that name, and not catalog.
func TestPatternOfWindows(t *testing.T) {
	for pattern, want := range map[string]string{
		`*\log`: "*/log", `C:\shop\*.tmp`: "/C/shop/*.tmp", `!d:\shop\`: "!/d/shop/", `.\tmp`: "./tmp", "*.o": "*.o", "C:": "/C/", `a/b\c`: "a/b/c",
	} {
		if got := fromWindows(pattern); got != want {
			t.Errorf("%q means %q, want %q", pattern, got, want)
		}
	}
}

// Rules that left out nothing are named, unless what they mean may be in a folder that was
// left out.
func TestUnmatched(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"a.tmp", "shop/x", "node_modules/.cache/y", "cache/z"} {
		putFile(t, filepath.Join(dir, f), f)
	}
	m, err := NewMatcher([]string{
		"*.tmp", "/nowhere", "*.typo", "a.tmp", "node_modules", "node_modules/.cache", dir + "/node_modules/x", "!shop/y", "cache/**",
	}, []string{"SHOP/X", "LOGS"})
	if err != nil {
		t.Fatal(err)
	}
	a := Archiver{Options: ArchiveOptions{Exclude: m, ExcludeIfPresent: []string{".nobackup", "z"}, ExcludeCaches: true}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
		t.Fatal(err)
	}
	if got, want := a.Notes().Unmatched, []string{"/nowhere", "*.typo", "!shop/y", "LOGS", ".nobackup"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// A pattern with ! is named unless it has cancelled a match: it does nothing before the pattern that it
// is meant to cancel, as in rsync's order, or inside an excluded folder.
func TestUnmatchedCancellations(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"shop.log", "mail.log", "cache/keep"} {
		putFile(t, filepath.Join(dir, f), f)
	}
	a := Archiver{Options: ArchiveOptions{Exclude: matcher(t, "!shop.log", "*.log", "!mail.log", "cache", "!cache/keep")}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
		t.Fatal(err)
	}
	if got, want := a.Notes().Unmatched, []string{"!shop.log", "!cache/keep"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
