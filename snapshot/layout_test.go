package snapshot

import (
	"errors"
	"testing"
)

// After `cd /app; restic backup .` the tree's /app is the machine's /app/app.
func TestNamesakeHidesNoRelativeLayout(t *testing.T) {
	m, ctx := newMemStore(), t.Context()
	dir := func(name string, nodes ...Node) Node {
		return Node{Name: []byte(name), Type: Dir, Mode: 0o755, Tree: m.tree(t, nodes...)}
	}
	inner, db := dir("app", m.file(t, "model", []byte("a"))), dir("db", m.file(t, "orders", []byte("b")))
	for _, c := range []struct {
		name       string
		paths      []string
		top        []Node
		whole, sub error
		db         string
	}{
		{"relative", []string{"/app"}, []Node{inner, db}, ErrRelative, ErrRelative, "/db"},
		{"relative and a file", []string{"/a", "/app"}, []Node{m.file(t, "a", nil), inner, db}, ErrRelative, ErrRelative, "/db"},
		{"absolute", []string{"/app"}, []Node{dir("app", inner, db)}, nil, nil, "/app/db"},
		{"root", []string{"/"}, []Node{dir("app", inner, db), db}, nil, nil, "/app/db"},
		{"mixed", []string{"/app", "/srv/db"}, []Node{dir("app", inner, db), db}, ErrRelative, nil, "/app/db"},
	} {
		s := Snapshot{Root: m.tree(t, c.top...), Carried: &Carried{Why: Imported}}
		for _, p := range c.paths {
			s.Paths = append(s.Paths, []byte(p))
		}
		for sub, want := range map[string]error{"/": c.whole, "/app": c.sub} {
			if err := s.CheckLayout(ctx, m.source(), sub); !errors.Is(err, want) {
				t.Errorf("%s, %s: %v, want %v", c.name, sub, err, want)
			}
		}
		if at, err := s.Locate(ctx, m.source(), "/app/db"); at != c.db || err != nil {
			t.Errorf("%s: db is at %s, %v", c.name, at, err)
		}
	}
}
