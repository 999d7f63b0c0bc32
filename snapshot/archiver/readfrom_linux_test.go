package archiver

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// liveAndSnapshots makes files below a new folder. Each has as many bytes as its name.
func liveAndSnapshots(t *testing.T, names ...string) string {
	dir := t.TempDir()
	for _, name := range names {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600))
	}
	return dir
}

func TestFilesOfASnapshotAreStoredUnderTheirLivePaths(t *testing.T) {
	dir := liveAndSnapshots(t,
		"srv/shop/later", "srv/shop/db/later", "srv/www/later", "etc/live",
		"snapshots/1/shop/a", "snapshots/1/shop/cache/b", "snapshots/1/www/c", "snapshots/1/other/d", "snapshots/2/e")
	must(t, os.Mkdir(dir+"/snapshots/1/shop/db", 0o700))
	must(t, os.Mkdir(dir+"/snapshots/1/empty", 0o700))
	must(t, os.Symlink("1", dir+"/snapshots/newest"))
	must(t, os.Symlink(dir+"/srv/www", dir+"/snapshots/1/site"))
	exclude, err := snapshot.NewMatcher([]string{dir + "/srv/shop/cache"}, nil)
	must(t, err)
	stored := map[string]int64{}
	a := &Archiver{Sink: snapshottest.NewMemStore(), Options: Options{
		ReadFrom: map[string]string{dir + "/srv": dir + "/snapshots/newest", dir + "/srv/shop/db": dir + "/snapshots/2"},
		Exclude:  exclude,
		Progress: func(e snapshot.Event) {
			if e.Type == snapshot.File && e.Action == snapshot.Done {
				stored[strings.TrimPrefix(e.Path, dir+"/")] = e.Size
			}
		},
	}}
	_, _, unread, err := a.Paths(t.Context(), []string{dir + "/srv/shop", dir + "/srv/shop/db", dir + "/srv/site", dir + "/srv/empty", dir + "/etc"})
	must(t, err)
	want := map[string]string{"srv/shop/a": "snapshots/1/shop/a", "srv/shop/db/e": "snapshots/2/e", "srv/site/c": "snapshots/1/www/c", "etc/live": "etc/live"}
	for name, from := range want {
		if stored[name] != int64(len(from)) {
			t.Errorf("%s was not read from %s", name, from)
		}
	}
	if bare, _ := a.Bare(); len(stored) != len(want) || len(unread) > 0 || !slices.Equal(bare, []string{dir + "/srv/empty"}) {
		t.Errorf("stored are %v, unread %v, and without files %q", stored, unread, bare)
	}
}

func TestASnapshotOfTheRootIsStoredAsTheRoot(t *testing.T) {
	dir, m := liveAndSnapshots(t, "etc/hosts"), snapshottest.NewMemStore()
	for _, path := range []string{"/", "/etc"} {
		root, stats := archive(t, m, Options{ReadFrom: map[string]string{"/": dir}}, path)
		if stats.Files != 1 || snapshottest.Find(t, m, root, "/etc/hosts").Size != int64(len("etc/hosts")) {
			t.Errorf("%s: %+v", path, stats)
		}
	}
}

func TestAMissingSnapshotFailsTheBackup(t *testing.T) {
	dir := liveAndSnapshots(t, "srv/a", "etc/b")
	a := &Archiver{Options: Options{ReadFrom: map[string]string{dir + "/srv": dir + "/snapshot"}}}
	if _, _, _, err := a.Paths(t.Context(), []string{dir + "/srv", dir + "/etc"}); !errors.Is(err, snapshot.ErrNoSource) {
		t.Errorf("the error is %v", err)
	}
}
