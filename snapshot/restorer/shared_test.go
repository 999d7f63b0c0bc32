package restorer

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Two snapshots go into one folder, the older one first. A file that was set back to an earlier
// version in between has an earlier time in the newer one, which counts all the same; a file that
// was changed on the disk is still the newer one.
func TestNewerSnapshotWithEarlierTimes(t *testing.T) {
	wantNewerSnapshot(t, t.TempDir())
}

// sharing returns options for several snapshots of the root that go into one target.
func sharing(target string, when Overwrite) Options {
	return Options{Target: target, Overwrite: when, Check: Check, Shared: NewShared(), Beside: []snapshot.Scope{snapshot.NewScope(nil, nil)}}
}

func wantNewerSnapshot(t *testing.T, disk string) {
	t.Helper()
	m := snapshottest.NewMemStore()
	conf := func(content string, mtime int64) snapshot.Node {
		n := m.PutFile(t, "conf", []byte(content))
		n.MTime = snapshot.Time{mtime, 0}
		return n
	}
	older := m.PutTree(t, conf("given up", 1_700_000_900), m.PutFile(t, "disk", []byte("older")), m.PutFile(t, "later", []byte("1")))
	newer := m.PutTree(t, conf("set back", 1_700_000_000), m.PutFile(t, "disk", []byte("the newer")), m.PutFile(t, "later", []byte("2")))
	for _, when := range []Overwrite{IfNewer, IfChanged} {
		o := sharing(filepath.Join(disk, when.String()), when)
		snapshottest.PutFile(t, filepath.Join(o.Target, "disk"), "changed")
		restore(t, m, older, "/", o)
		snapshottest.PutFile(t, filepath.Join(o.Target, "later"), "3")
		sum := restore(t, m, newer, "/", o)
		want, later, count := "changed", "3", int64(2)
		if when == IfChanged {
			want, later, count = "the newer", "2", 1
		}
		if sum.Newer != count {
			t.Errorf("%v: %d newer, as %s", when, sum.Newer, sum.NewerPath)
		}
		for name, want := range map[string]string{"conf": "set back", "disk": want, "later": later} {
			if got, err := os.ReadFile(filepath.Join(o.Target, name)); err != nil || string(got) != want {
				t.Errorf("%v: %s: %q %v", when, name, got, err)
			}
		}
	}
}

// One job backs up /srv, in which shop is a link, and a later one /srv/shop by name, which goes
// through it. Restored into one folder, the files take the place of the link; one that was there stays.
func TestFolderTakesThePlaceOfAnOlderLink(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links are for administrators there")
	}
	m := snapshottest.NewMemStore()
	in := func(n snapshot.Node) seal.ChunkID {
		return m.PutTree(t, snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, n)})
	}
	older := in(snapshot.Node{Name: []byte("shop"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("/data/shop")})
	newer := in(snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, "ledger", []byte("orders")))})
	for _, when := range []Overwrite{IfChanged, IfNewer, Always} {
		o := sharing(t.TempDir(), when)
		o.Paths = []string{"/srv"}
		restore(t, m, older, "/", o)
		o.Paths = []string{"/srv/shop"}
		late := o
		late.Shared = NewShared()
		r := Restorer{Source: m.Source(), Options: late}
		if sum, err := r.Restore(t.Context(), newer, "/"); err != nil || sum.Failed != 1 {
			t.Errorf("%v, a link that was there: %+v %v", when, sum, err)
		}
		restore(t, m, newer, "/", o)
		snapshottest.WantFile(t, filepath.Join(o.Target, "srv/shop/ledger"), "orders")
	}
}

// Some programs keep a file's size and time when they change it, such as those for encrypted containers.
func TestNewerSnapshotWithSameSizeAndTime(t *testing.T) {
	m := snapshottest.NewMemStore()
	tree := func(content string) seal.ChunkID {
		return m.PutTree(t, m.PutFile(t, "container", []byte(content)), m.PutFile(t, "same", []byte("same")))
	}
	for _, when := range []Overwrite{IfNewer, IfChanged} {
		o := sharing(t.TempDir(), when)
		restore(t, m, tree("older"), "/", o)
		o.Shared = NewShared() // the command was interrupted, and is repeated
		restore(t, m, tree("older"), "/", o)
		o.NoVerify = true
		apart := o
		apart.Beside = []snapshot.Scope{snapshot.NewScope([]string{"/other"}, nil)}
		apart.Shared = NewShared()
		if sum := restore(t, m, tree("newer"), "/", apart); sum.Skipped != 2 {
			t.Errorf("%v: content is compared where sources do not overlap", when)
		}
		if sum := restore(t, m, tree("newer"), "/", o); sum.Skipped != 1 {
			t.Errorf("%v: %d files kept, want 1", when, sum.Skipped)
		}
		snapshottest.WantFile(t, filepath.Join(o.Target, "container"), "newer")
	}
}

// One source holds the very name that a file of another is given.
func TestOtherNameIsInAnotherSnapshot(t *testing.T) {
	m := snapshottest.NewMemStore()
	long := strings.Repeat("n", 300)
	a, b := m.PutTree(t, m.PutFile(t, long, []byte("long"))), m.PutTree(t, m.PutFile(t, otherName(long), []byte("short")))
	for first, order := range map[string][2]seal.ChunkID{"long": {a, b}, "short": {b, a}} {
		r := Restorer{Source: m.Source(), Options: sharing(t.TempDir(), IfChanged)}
		restore(t, m, order[0], "", r.Options)
		if sum, err := r.Restore(t.Context(), order[1], ""); err != nil || sum.Failed+sum.Renamed != 1 {
			t.Errorf("after %s: %+v %v", first, sum, err)
		}
		snapshottest.WantFile(t, filepath.Join(r.Options.Target, otherName(long)), first)
	}
}
