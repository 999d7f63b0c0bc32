package archiver

import (
	"path/filepath"
	"slices"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Rules that left out nothing are named, unless what they mean may be in a folder that was
// left out.
func TestUnmatched(t *testing.T) {
	dir := t.TempDir()
	for _, f := range []string{"a.tmp", "shop/x", "node_modules/.cache/y", "cache/z"} {
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	m, err := snapshot.NewMatcher([]string{
		"*.tmp", "/nowhere", "*.typo", "a.tmp", "node_modules", "node_modules/.cache", dir + "/node_modules/x", "!shop/y", "cache/**",
	}, []string{"SHOP/X", "LOGS"})
	if err != nil {
		t.Fatal(err)
	}
	a := Archiver{Options: Options{Exclude: m, ExcludeIfPresent: []string{".nobackup", "z"}, ExcludeCaches: true}}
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
		snapshottest.PutFile(t, filepath.Join(dir, f), f)
	}
	a := Archiver{Options: Options{Exclude: snapshottest.Matcher(t, "!shop.log", "*.log", "!mail.log", "cache", "!cache/keep")}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir}); err != nil {
		t.Fatal(err)
	}
	if got, want := a.Notes().Unmatched, []string{"!shop.log", "!cache/keep"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
