package archiver

import (
	"os"
	"path/filepath"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// What was named through a link is stored, also where the link leads into the backup and that
// has another link there, leaves it out, or lacks it.
func TestNamedThroughLink(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, filepath.Join(dir, "srv/disk/cache/ledger"), "ledger")
	snapshottest.PutFile(t, filepath.Join(dir, "srv/disk/tagged/ledger"), "ledger")
	snapshottest.PutFile(t, filepath.Join(dir, "srv/disk/tagged/.nobackup"), "")
	snapshottest.PutFile(t, filepath.Join(dir, "other/books/ledger"), "ledger")
	for name, target := range map[string]string{"srv/all": "disk", "srv/disk/more": "../../other"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ named, stored string }{
		{"srv/all/more", "srv/all/more/books/ledger"},
		{"srv/all/more/books", "srv/all/more/books/ledger"},
		{"srv/all/cache", "srv/all/cache/ledger"},
		{"srv/all/tagged/ledger", "srv/all/tagged/ledger"},
		{"srv/all/gone", ""},
	} {
		m := snapshottest.NewMemStore()
		a := Archiver{Sink: m, Options: Options{Exclude: snapshottest.Matcher(t, "cache"), ExcludeIfPresent: []string{".nobackup"}}}
		root, _, unread, err := a.Paths(t.Context(), []string{dir + "/srv", filepath.Join(dir, c.named)})
		if err != nil {
			t.Fatal(err)
		}
		if c.stored == "" {
			if len(unread) != 1 {
				t.Errorf("%s is not there, and listed are %v", c.named, unread)
			}
			continue
		}
		if n, err := snapshot.Find(t.Context(), m.Source(), root, filepath.Join(dir, c.stored)); err != nil || n.Type != snapshot.File {
			t.Errorf("%s was named, and %s is not stored: %v", c.named, c.stored, err)
		}
	}
}

// A list names a link, and some or all of what is in the folder that it leads to.
func TestListedLinkToFolder(t *testing.T) {
	dir := t.TempDir()
	snapshottest.PutFile(t, dir+"/data/img/1", "x")
	snapshottest.PutFile(t, dir+"/data/db", "x")
	if err := os.Symlink("data", dir+"/current"); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		listed []string
		want   snapshot.Type
	}{
		{[]string{"/current", "/data/img/1"}, snapshot.Dir},
		{[]string{"/current", "/data/img/1", "/data/db"}, snapshot.Symlink}, // as of find -type f -o -type l
	} {
		var listed []string
		for _, name := range c.listed {
			listed = append(listed, dir+name)
		}
		m := snapshottest.NewMemStore()
		a := Archiver{Sink: m, Options: Options{Listed: listed}}
		root, _, _, err := a.Paths(t.Context(), listed)
		if err != nil {
			t.Fatal(err)
		}
		if n := snapshottest.Find(t, m, root, dir+"/current"); n.Type != c.want {
			t.Errorf("%q: the link is stored as %s", c.listed, n.Type)
		}
	}
}
