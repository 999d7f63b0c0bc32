package restorer

import (
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/seeded"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// reshape puts a new file at a path, in place of whatever is in its way.
func (w *workedFolder) reshape() {
	name := []string{"a", "a/b", "a/c", "a/b/d", "a/b/e", "f", "f/g"}[w.random.IntN(7)]
	path := filepath.Join(w.dir, name)
	for above := filepath.Dir(path); above != w.dir; above = filepath.Dir(above) {
		if info, err := os.Lstat(above); err == nil && !info.IsDir() {
			must(w.t, os.Remove(above))
		}
	}
	must(w.t, errors.Join(os.RemoveAll(path), os.MkdirAll(filepath.Dir(path), 0o755)))
	w.write(path)
}

// Files and folders take each other's names. An untouched mirror follows, and so does any with Delete. Work in a mirror
// stays otherwise. A dry run changes nothing, and names the very paths that then go.
func TestMirrorFollowsChangesOfType(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 3))
	var removed, refused int64
	for story := range 45 {
		m, w := snapshottest.NewMemStore(), &workedFolder{t: t, random: random, dir: t.TempDir()}
		w.date = snapshot.Time{1_600_000_000, 0}.Time()
		mirror := &workedFolder{t: t, random: random, dir: t.TempDir(), date: w.date, writes: 500_000}
		isTouched, deletes := story%3 > 0, story%3 == 2
		for night := range 6 {
			w.reshape()
			w.reshape()
			if isTouched {
				mirror.reshape()
			}
			root, o := w.backUp(m, mirror.dir)
			o.MadeHere = true
			if deletes {
				o.Delete, o.Overwrite = true, IfChanged
			}
			var gone []string
			o.Progress = func(e snapshot.Event) {
				if e.Action == snapshot.Deleted {
					gone = append(gone, e.At)
				}
			}
			run := func(isDry bool) (Summary, []string) {
				gone, o.DryRun = nil, isDry
				sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, w.dir)
				must(t, err)
				return sum, slices.Sorted(slices.Values(gone))
			}
			before, _ := fileStates(t, mirror.dir)
			_, previewed := run(true)
			if after, _ := fileStates(t, mirror.dir); !maps.Equal(before, after) {
				t.Fatalf("story %d, night %d: the dry run has changed the mirror", story, night)
			}
			sum, deleted := run(false)
			isOutside := func(path string) bool { return !strings.HasPrefix(path, mirror.dir+"/") }
			if !slices.Equal(previewed, deleted) || slices.ContainsFunc(deleted, isOutside) {
				t.Fatalf("story %d, night %d: %v were to go, and %v went", story, night, previewed, deleted)
			}
			source, _ := fileStates(t, w.dir)
			after, _ := fileStates(t, mirror.dir)
			for name, content := range before {
				if isWork := content > "version 500000"; isWork && !deletes && after[name] != content {
					t.Fatalf("story %d, night %d: the work in %s is gone", story, night, name)
				}
			}
			if !deletes {
				maps.DeleteFunc(after, func(name, _ string) bool { return source[name] == "" })
			}
			mustFollow := deletes || !isTouched
			hasFollowed := sum.Failed+sum.Kept == 0 && maps.Equal(source, after)
			if mustFollow && !hasFollowed {
				t.Fatalf("story %d, night %d: the mirror has %v, want %v; %v", story, night, after, source, sum.Failures)
			}
			removed, refused = removed+sum.Deleted, refused+sum.Failed
		}
	}
	if removed == 0 || refused == 0 {
		t.Errorf("the stories have removed %d items, and refused %d", removed, refused)
	}
}

func TestFolderInTheWayGoesOnlyWhole(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(o *Options, source string)
		goes    bool
	}{
		"saved":        {func(*Options, string) {}, true},
		"a new file":   {func(o *Options, _ string) { snapshottest.PutFile(t, o.Target+"/lib/z", "work") }, false},
		"after a loss": {func(o *Options, _ string) { o.KeepOlder = true }, false},
		"excluded":     {func(o *Options, _ string) { o.Delete, o.Exclude = true, snapshottest.Matcher(t, "b") }, false},
		"where it was made": {func(o *Options, source string) {
			must(t, errors.Join(os.RemoveAll(source), os.Symlink(o.Target, source)))
			o.MadeHere = true
		}, false},
		"edited meanwhile": {func(o *Options, _ string) {
			o.Progress = func(e snapshot.Event) {
				if e.Action == snapshot.Started {
					snapshottest.PutFile(t, o.Target+"/lib/a", "new work")
				}
			}
		}, false},
	} {
		m, root, dir, o := twoNights(t, map[string]string{"lib/a": "1", "lib/sub/b": "2"}, map[string]string{"lib": "a file"})
		c.prepare(&o, dir)
		sum, err := (&Restorer{Source: m.Source(), Options: o}).Restore(t.Context(), root, dir)
		must(t, err)
		got, _ := fileStates(t, o.Target)
		isWhole := got["lib/a"] != "" && got["lib/sub/b"] == "2" && sum.Failed == 1
		if hasGone := got["lib"] == "a file"; hasGone != c.goes || isWhole == c.goes {
			t.Errorf("%s: the mirror has %v; %v", name, got, sum.Failures)
		}
	}
}
