package restorer

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// On the machine /srv is a link to a large disk, and /srv/shop was backed up. Restored into its
// place, whatever is to be overwritten, it does not take the link away, and with it all else in
// /srv. The same holds if patterns choose the folder.
func TestLinkOnTheWayStays(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links are for administrators there")
	}
	m := snapshottest.NewMemStore()
	shop := snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "ledger", []byte("backup")))}
	root := m.PutTree(t, snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, shop)})
	include, err := snapshot.NewMatcher([]string{"/srv/shop"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, o := range map[string]Options{
		"backed up": {Paths: []string{"/srv/shop"}},
		"chosen":    {Paths: []string{"/srv"}, Include: include},
	} {
		disk := t.TempDir()
		snapshottest.PutFile(t, filepath.Join(disk, "mail/inbox"), "mail")
		o.Target, o.Overwrite = t.TempDir(), Always
		if err := os.Symlink(disk, filepath.Join(o.Target, "srv")); err != nil {
			t.Fatal(err)
		}
		r := Restorer{Source: m.Source(), Options: o}
		sum, err := r.Restore(t.Context(), root, "/")
		if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, snapshot.ErrInTheWay) {
			t.Errorf("%s: %+v %v", name, sum, err)
		}
		snapshottest.WantFile(t, filepath.Join(o.Target, "srv/mail/inbox"), "mail")
	}
}

// A link also stays if the disk that it leads to is not mounted now, and if it is what was backed up
// by name: the backup went through it, and what was added since lies there.
func TestLinkThatWasBackedUpStays(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links are for administrators there")
	}
	m := snapshottest.NewMemStore()
	shop := snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "ledger", []byte("backup")))}
	root := m.PutTree(t, snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, shop)})
	for _, c := range []struct{ link, to string }{{"srv", "not mounted"}, {"srv/shop", "not mounted"}, {"srv/shop", ""}} {
		disk := t.TempDir()
		o := Options{Target: t.TempDir(), Overwrite: Always, Paths: []string{"/srv/shop"}}
		link := filepath.Join(o.Target, c.link)
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(filepath.Join(disk, c.to), link)); err != nil {
			t.Fatal(err)
		}
		r := Restorer{Source: m.Source(), Options: o}
		sum, err := r.Restore(t.Context(), root, "/")
		if err != nil || sum.Failed != 1 || !errors.Is(sum.Failures[0].Err, snapshot.ErrInTheWay) {
			t.Errorf("%+v: %+v %v", c, sum, err)
		}
		if _, err := os.Readlink(link); err != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// A link that was backed up by name is a file in the snapshot. What a program has written through it
// since is newer: it is counted, and IfNewer leaves it.
func TestFileBehindALinkIsNewer(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links are for administrators there")
	}
	m := snapshottest.NewMemStore()
	n := m.PutFile(t, "orders.db", []byte("backup"))
	n.MTime = snapshot.TimeOf(time.Now().Add(time.Hour))
	root := m.PutTree(t, n)
	for when, want := range map[Overwrite]string{IfNewer: "today", IfChanged: "backup"} {
		disk, target := filepath.Join(t.TempDir(), "orders.db"), t.TempDir()
		snapshottest.PutFile(t, disk, "today")
		later := time.Now().Add(2 * time.Hour)
		if err := errors.Join(os.Chtimes(disk, later, later), os.Symlink(disk, target+"/orders.db")); err != nil {
			t.Fatal(err)
		}
		if sum := restore(t, m, root, "/", Options{Target: target, Overwrite: when}); sum.Newer != 1 {
			t.Errorf("%v: %+v", when, sum)
		}
		snapshottest.WantFile(t, target+"/orders.db", want)
		snapshottest.WantFile(t, disk, "today")
	}
}

// What was named may be a link in the snapshot: then that alone is restored, and the summary says so.
func TestNamedLink(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links are for administrators there")
	}
	m := snapshottest.NewMemStore()
	root := m.PutTree(t, snapshot.Node{Name: []byte("current"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("releases/42")}, m.PutFile(t, "file", []byte("data")))
	for path, want := range map[string]string{"/": "", "/file": "", "/current": "releases/42"} {
		if sum := restore(t, m, root, path, Options{Target: t.TempDir()}); sum.Link != want {
			t.Errorf("%s: %q", path, sum.Link)
		}
	}
}

func TestNamesakeInARelativeImportIsNotOnTheWay(t *testing.T) {
	m, then := snapshottest.NewMemStore(), time.Unix(1e9, 0)
	root := m.PutTree(t, snapshot.Node{Name: []byte("var"), Type: snapshot.Dir, Mode: 0o755, MTime: snapshot.TimeOf(then), Tree: m.PutTree(t, m.PutFile(t, "log", []byte("backup")))})
	for given, want := range map[string]bool{"/var/www/shop": true, "/var/log": false} {
		imported, target := snapshot.Snapshot{Paths: [][]byte{[]byte(given)}, Carried: &snapshot.Carried{Why: snapshot.Imported}}, t.TempDir()
		snapshottest.PutFile(t, filepath.Join(target, "var/other"), "other")
		r := Restorer{Source: m.Source(), Options: Limit(imported, Options{Target: target})}
		if _, err := r.Restore(t.Context(), root, "/"); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(filepath.Join(target, "var")); err != nil || info.ModTime().Equal(then) != want {
			t.Errorf("a backup of %s: want the folder's metadata restored: %v (%v)", given, want, err)
		}
	}
}
