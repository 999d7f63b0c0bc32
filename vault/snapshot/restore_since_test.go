package snapshot

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"holdfast/seal"
)

// Two snapshots go into one folder, the older one first. A file that was set back to an earlier
// version in between has an earlier time in the newer one, which counts all the same; a file that
// was changed on the disk is still the newer one.
func TestNewerSnapshotWithEarlierTimes(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no time of change here")
	}
	m := newMemStore()
	conf := func(content string, mtime int64) Node {
		n := m.file(t, "conf", []byte(content))
		n.MTime = Time{mtime, 0}
		return n
	}
	older := m.tree(t, conf("given up", 1_700_000_900), m.file(t, "disk", []byte("older")))
	newer := m.tree(t, conf("set back", 1_700_000_000), m.file(t, "disk", []byte("the newer")))
	for _, when := range []Overwrite{IfNewer, IfChanged} {
		o := RestoreOptions{Target: t.TempDir(), Overwrite: when, Since: time.Now().Add(-time.Minute)}
		putFile(t, filepath.Join(o.Target, "disk"), "changed")
		restore(t, m, older, "/", o)
		sum := restore(t, m, newer, "/", o)
		want, count := "changed", int64(1)
		if when == IfChanged {
			want, count = "the newer", 0
		}
		if sum.Newer != count {
			t.Errorf("%v: %d newer, as %s", when, sum.Newer, sum.NewerPath)
		}
		for name, want := range map[string]string{"conf": "set back", "disk": want} {
			if got, err := os.ReadFile(filepath.Join(o.Target, name)); err != nil || string(got) != want {
				t.Errorf("%v: %s: %q %v", when, name, got, err)
			}
		}
	}
}

// One job backs up /srv, in which shop is a link, and a later one /srv/shop by name, which goes
// through it. Restored into one folder, the files take the place of the link; one that was there stays.
func TestFolderTakesThePlaceOfAnOlderLink(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("links keep no times here")
	}
	m := newMemStore()
	in := func(n Node) seal.ChunkID {
		return m.tree(t, Node{Name: []byte("srv"), Type: Dir, Mode: 0o755, Tree: m.tree(t, n)})
	}
	older := in(Node{Name: []byte("shop"), Type: Symlink, Mode: 0o777, Target: []byte("/data/shop")})
	newer := in(Node{Name: []byte("shop"), Type: Dir, Mode: 0o755, Tree: m.tree(t, m.file(t, "ledger", []byte("orders")))})
	for _, when := range []Overwrite{IfChanged, IfNewer, Always} {
		o := RestoreOptions{Target: t.TempDir(), Overwrite: when, Since: time.Now().Add(-time.Minute), Paths: []string{"/srv"}}
		restore(t, m, older, "/", o)
		o.Paths = []string{"/srv/shop"}
		late := o
		late.Since = time.Now().Add(time.Minute)
		r := Restorer{Source: m.source(), Options: late}
		if sum, err := r.Restore(t.Context(), newer, "/"); err != nil || sum.Failed != 1 {
			t.Errorf("%v, a link that was there: %+v %v", when, sum, err)
		}
		restore(t, m, newer, "/", o)
		wantFile(t, filepath.Join(o.Target, "srv/shop/ledger"), "orders")
	}
}

// Some programs keep a file's size and time when they change it, such as those for encrypted containers.
// The target's clock is of no help: on exFAT, no time tells that a restore has just written a file.
func TestNewerSnapshotWithSameSizeAndTime(t *testing.T) {
	m := newMemStore()
	tree := func(content string) seal.ChunkID {
		return m.tree(t, m.file(t, "container", []byte(content)), m.file(t, "same", []byte("same")))
	}
	for _, when := range []Overwrite{IfNewer, IfChanged} {
		o := RestoreOptions{Target: t.TempDir(), Overwrite: when, Check: testCheck}
		restore(t, m, tree("older"), "/", o)
		o.Since, o.Older = time.Now().Add(time.Minute), []Scope{newScope([]string{"/other"}, nil)}
		if sum := restore(t, m, tree("newer"), "/", o); sum.Skipped != 2 {
			t.Errorf("%v: content is compared where sources do not overlap", when)
		}
		o.Older = append(o.Older, newScope([]string{"/"}, nil))
		if sum := restore(t, m, tree("newer"), "/", o); sum.Skipped != 1 {
			t.Errorf("%v: %d files kept, want 1", when, sum.Skipped)
		}
		wantFile(t, filepath.Join(o.Target, "container"), "newer")
	}
}
