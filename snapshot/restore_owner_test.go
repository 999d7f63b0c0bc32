package snapshot

import (
	"testing"

	"holdfast/seal"
)

// Names of this machine do not count for files that come with the list of their own users: a
// rescue system has other numbers than the one that it restores.
func TestRestoreBringsUsers(t *testing.T) {
	m := newMemStore()
	root := etcWith(t, m, "passwd")
	for _, c := range []struct {
		base, given, target string
		o                   RestoreOptions
		want                bool
	}{
		{"", "/", "/mnt", RestoreOptions{}, true},
		{"", "/", "/mnt", RestoreOptions{Overwrite: Never}, true},
		{"", "/", "/mnt", RestoreOptions{Include: matcher(t, "/srv")}, false},
		{"", "/", "/mnt", RestoreOptions{Exclude: matcher(t, "/etc")}, false},
		{"", "/", "/", RestoreOptions{}, false},
		{"", "/", "/", RestoreOptions{Overwrite: IfChanged}, true},
		{"", "/etc", "/", RestoreOptions{Overwrite: IfChanged}, true},
		{"", "/etc", "/", RestoreOptions{Overwrite: IfNewer}, false},
		{"", "/etc", "/mnt", RestoreOptions{}, false},
		{"/etc", "/etc", "/etc", RestoreOptions{Overwrite: IfChanged}, true},
		{"/srv/shop", "/", "/srv/shop", RestoreOptions{}, false},
		{"/srv/shop", "/", "/mnt", RestoreOptions{}, false},
	} {
		c.o.Target, c.o.Paths = c.target, []string{c.given}
		r := newRestoring(m.source(), c.o)
		r.base = c.base
		if got := r.bringsUsers(t.Context(), root, c.base); got != c.want {
			t.Errorf("%q of %q into %q, %+v: %v", c.base, c.given, c.target, c.o, got)
		}
	}
}

// etcWith returns the root of a snapshot with one file in /etc.
func etcWith(t *testing.T, m *memStore, name string) seal.ChunkID {
	t.Helper()
	return m.tree(t, Node{Name: []byte("etc"), Type: Dir, Mode: 0o755, Tree: m.tree(t, m.file(t, name, []byte("x")))})
}

// Where this machine keeps its own list of users, the snapshot's numbers may be other users' here.
func TestRestoreKeepsUsers(t *testing.T) {
	for _, c := range []struct{ stored, given, subpath, base, target string }{
		{"hosts", "/etc", "", "", "/"}, // the backup excluded /etc/passwd
		{"hosts", "/", "", "", "/"},
		{"hosts", "/srv", "", "", "/"},
		{"passwd", "/etc", "/etc/shadow", "/etc", "/etc"}, // another file is restored
	} {
		m := newMemStore()
		r := newRestoring(m.source(), RestoreOptions{Target: c.target, Paths: []string{c.given}, Include: matcher(t, "passwd")})
		r.base = c.base
		if r.bringsUsers(t.Context(), etcWith(t, m, c.stored), c.subpath) {
			t.Errorf("%+v: owners go by number", c)
		}
		if len(r.options.Include.Unmatched()) == 0 {
			t.Errorf("%+v: a pattern counts as used for a file that is not restored", c)
		}
	}
}
