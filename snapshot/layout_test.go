package snapshot_test

import (
	"errors"
	"testing"

	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// After `cd /app; restic backup .` the tree's /app is the machine's /app/app.
func TestNamesakeHidesNoRelativeLayout(t *testing.T) {
	m, ctx := snapshottest.NewMemStore(), t.Context()
	dir := func(name string, nodes ...snapshot.Node) snapshot.Node {
		return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o755, Tree: m.PutTree(t, nodes...)}
	}
	inner, db := dir("app", m.PutFile(t, "model", []byte("a"))), dir("db", m.PutFile(t, "orders", []byte("b")))
	for _, c := range []struct {
		name       string
		paths      []string
		top        []snapshot.Node
		whole, sub error
		db         string
	}{
		{"relative", []string{"/app"}, []snapshot.Node{inner, db}, snapshot.ErrRelative, snapshot.ErrRelative, "/db"},
		{"relative and a file", []string{"/a", "/app"}, []snapshot.Node{m.PutFile(t, "a", nil), inner, db}, snapshot.ErrRelative, snapshot.ErrRelative, "/db"},
		{"absolute", []string{"/app"}, []snapshot.Node{dir("app", inner, db)}, nil, nil, "/app/db"},
		{"root", []string{"/"}, []snapshot.Node{dir("app", inner, db), db}, nil, nil, "/app/db"},
		{"mixed", []string{"/app", "/srv/db"}, []snapshot.Node{dir("app", inner, db), db}, snapshot.ErrRelative, nil, "/app/db"},
	} {
		s := snapshot.Snapshot{Root: m.PutTree(t, c.top...), Carried: &snapshot.Carried{Why: snapshot.Imported}}
		for _, p := range c.paths {
			s.Paths = append(s.Paths, []byte(p))
		}
		for sub, want := range map[string]error{"/": c.whole, "/app": c.sub} {
			if err := s.CheckLayout(ctx, m.Source(), sub); !errors.Is(err, want) {
				t.Errorf("%s, %s: %v, want %v", c.name, sub, err, want)
			}
		}
		if at, err := s.Locate(ctx, m.Source(), "/app/db"); at != c.db || err != nil {
			t.Errorf("%s: db is at %s, %v", c.name, at, err)
		}
	}
}
