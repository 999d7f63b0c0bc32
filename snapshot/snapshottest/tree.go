package snapshottest

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
)

// Numbered returns n empty files, whose names are numbers.
func Numbered(n int) []snapshot.Node {
	out := make([]snapshot.Node, n)
	for i := range out {
		out[i] = snapshot.Node{Name: fmt.Appendf(nil, "%06d", i), Type: snapshot.File, Mode: 0o644, MTime: snapshot.Time{int64(i), 0}}
	}
	return out
}

// Composed and Decomposed are one name in two forms of Unicode.
const Composed, Decomposed = "M\u00fcller", "Mu\u0308ller"

// Paths lists a snapshot.
func Paths(t testing.TB, m *MemStore, root seal.ChunkID, at string) []string {
	t.Helper()
	var out []string
	err := snapshot.Walk(t.Context(), m.Source(), root, at, func(path string, n *snapshot.Node) error {
		out = append(out, path)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// Find returns the node at path, which must exist.
func Find(t testing.TB, m *MemStore, root seal.ChunkID, path string) *snapshot.Node {
	t.Helper()
	n, err := snapshot.Find(t.Context(), m.Source(), root, path)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// ListDir lists everything below a folder.
func ListDir(t testing.TB, dir string) []string {
	t.Helper()
	var out []string
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if path != dir {
			out = append(out, strings.TrimPrefix(path, dir+"/"))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// Shop is a small snapshot made by hand.
func Shop(t testing.TB, m *MemStore) seal.ChunkID {
	t.Helper()
	at := func(n snapshot.Node, sec int64) snapshot.Node { n.MTime = snapshot.Time{sec, 5}; return n }
	web := m.PutTree(t, at(m.PutFile(t, "index.html", []byte("<html>")), 10), at(m.PutFile(t, "style.css", []byte("css")), 11))
	inner := m.PutTree(t,
		at(m.PutFile(t, "data.db", []byte(strings.Repeat("data", 3000))), 12),
		at(snapshot.Node{Name: []byte("link"), Type: snapshot.Symlink, Mode: 0o777, Target: []byte("data.db")}, 13),
		at(snapshot.Node{Name: []byte("web"), Type: snapshot.Dir, Mode: 0o750, Tree: web}, 14))
	srv := m.PutTree(t, at(snapshot.Node{Name: []byte("shop"), Type: snapshot.Dir, Mode: 0o755, Tree: inner}, 15))
	return m.PutTree(t, at(snapshot.Node{Name: []byte("srv"), Type: snapshot.Dir, Mode: 0o711, Tree: srv}, 16))
}

// RawTree stores a directory object that no honest writer makes.
func (m *MemStore) RawTree(t testing.TB, v any) seal.ChunkID {
	t.Helper()
	id, err := m.Tree(t.Context(), wire.MustEncode(v))
	if err != nil {
		t.Fatal(err)
	}
	return id
}
