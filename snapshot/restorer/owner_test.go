package restorer

import (
	"testing"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// Names of this machine do not count for files that come with the list of their own users: a
// rescue system has other numbers than the one that it restores.
func TestRestoreBringsUsers(t *testing.T) {
	m := snapshottest.NewMemStore()
	root := etcWith(t, m, "passwd")
	for _, c := range []struct {
		base, given, target string
		o                   Options
		want                bool
	}{
		{"", "/", "/mnt", Options{}, true},
		{"", "/", "/mnt", Options{Overwrite: Never}, true},
		{"", "/", "/mnt", Options{Include: snapshottest.Matcher(t, "/srv")}, false},
		{"", "/", "/mnt", Options{Exclude: snapshottest.Matcher(t, "/etc")}, false},
		{"", "/", "/", Options{}, false},
		{"", "/", "/", Options{Overwrite: IfChanged}, true},
		{"", "/etc", "/", Options{Overwrite: IfChanged}, true},
		{"", "/etc", "/", Options{Overwrite: IfNewer}, false},
		{"", "/etc", "/mnt", Options{}, false},
		{"/etc", "/etc", "/etc", Options{Overwrite: IfChanged}, true},
		{"/srv/shop", "/", "/srv/shop", Options{}, false},
		{"/srv/shop", "/", "/mnt", Options{}, false},
	} {
		c.o.Target, c.o.Paths = c.target, []string{c.given}
		r := newRestoring(m.Source(), c.o)
		r.base = c.base
		if got := r.bringsUsers(t.Context(), root, c.base); got != c.want {
			t.Errorf("%q of %q into %q, %+v: %v", c.base, c.given, c.target, c.o, got)
		}
	}
}

// etcWith returns the root of a snapshot with one file in /etc.
func etcWith(t *testing.T, m *snapshottest.MemStore, name string) seal.ChunkID {
	t.Helper()
	return m.PutTree(t, snapshot.Node{Name: []byte("etc"), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, m.PutFile(t, name, []byte("x")))})
}

// Where this machine keeps its own list of users, the snapshot's numbers may be other users' here.
func TestRestoreKeepsUsers(t *testing.T) {
	for _, c := range []struct{ stored, given, subpath, base, target string }{
		{"hosts", "/etc", "", "", "/"}, // the backup excluded /etc/passwd
		{"hosts", "/", "", "", "/"},
		{"hosts", "/srv", "", "", "/"},
		{"passwd", "/etc", "/etc/shadow", "/etc", "/etc"}, // another file is restored
	} {
		m := snapshottest.NewMemStore()
		r := newRestoring(m.Source(), Options{Target: c.target, Paths: []string{c.given}, Include: snapshottest.Matcher(t, "passwd")})
		r.base = c.base
		if r.bringsUsers(t.Context(), etcWith(t, m, c.stored), c.subpath) {
			t.Errorf("%+v: owners go by number", c)
		}
		if len(r.options.Include.Unmatched()) == 0 {
			t.Errorf("%+v: a pattern counts as used for a file that is not restored", c)
		}
	}
}
