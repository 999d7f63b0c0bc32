//go:build slow

package restic

import (
	"bytes"
	"context"
	"crypto/sha256"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/zstd"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/vaulttest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func unpack(t testing.TB, version string) string {
	dir := t.TempDir()
	vaulttest.Unpack(t, "testdata/repository.tar.zst", dir)
	return filepath.Join(dir, version)
}

func secret() (string, error) { return "secret", nil }

// unlocked spares tests the key derivation: a *Repository for each version.
var unlocked sync.Map

// fixture returns a private copy of a repository that testdata/make.sh has made.
func fixture(t testing.TB, version string) (*Repository, []Snapshot) {
	dir := unpack(t, version)
	first, ok := unlocked.Load(version)
	if !ok {
		r, err := Open(t.Context(), dir, "", secret)
		must(t, err)
		r.Close()
		first, _ = unlocked.LoadOrStore(version, r)
	}
	r := &Repository{dir: dir, version: first.(*Repository).version, key: first.(*Repository).key}
	var err error
	r.zstd, err = zstd.NewReader(nil)
	must(t, err)
	t.Cleanup(r.Close)
	all, err := r.Snapshots(t.Context())
	must(t, err)
	must(t, r.loadIndex(t.Context(), func(err error) { t.Error(err) }))
	return r, all
}

// memory is a vault: each commit has the chunks that it refers to, and can reuse all committed ones.
type memory struct {
	*converter
	mu                sync.Mutex
	committed, commit map[seal.ChunkID][]byte
	homes             map[snapshot.Home]seal.ChunkID
}

func newMemory(r *Repository) *memory {
	return &memory{converter: newConverter(r, new(atomic.Int64)), committed: map[seal.ChunkID][]byte{}, homes: map[snapshot.Home]seal.ChunkID{}}
}

func (m *memory) Tree(_ context.Context, p []byte) (seal.ChunkID, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := sha256.Sum256(p)
	m.commit[id] = bytes.Clone(p)
	return id, nil
}

func (m *memory) File(ctx context.Context, r io.Reader) (c snapshot.Content, err error) {
	p, err := io.ReadAll(r)
	for chunk := range slices.Chunk(p, 100) {
		id, _ := m.Tree(ctx, chunk)
		c.Rows = snapshot.AppendRow(c.Rows, snapshot.Row{ID: id, Length: int64(len(chunk))})
	}
	c.Size = int64(len(p))
	return c, err
}

// Reuse gives each chunk a home of its own.
func (m *memory) Reuse(_ seal.Kind, id seal.ChunkID) (snapshot.Home, bool) {
	home := snapshot.Home{Segment: ident.SumRaw(id[:])}
	m.homes[home] = id
	return home, m.Keep(home)
}

func (m *memory) Keep(home snapshot.Home) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	id := m.homes[home]
	p, ok := m.committed[id]
	if ok {
		m.commit[id] = p
	}
	return ok
}

func every[T any](all []T, ok func(T) bool) bool {
	return !slices.ContainsFunc(all, func(v T) bool { return !ok(v) })
}

func (m *memory) droppedIn(tree ID) Dropped {
	f, _ := m.folders.Get(tree)
	return f.dropped
}

// item is a node with its content.
type item struct {
	snapshot.Node
	data string
}

// take commits a snapshot, and reads it back from only the chunks that its commit refers to.
func (m *memory) take(t testing.TB, s Snapshot) (map[string]item, error) {
	m.commit = map[seal.ChunkID][]byte{}
	m.read.Store(0)
	root, err := m.convert(t.Context(), s, m)
	if err != nil {
		return nil, err
	}
	maps.Copy(m.committed, m.commit)
	items := map[string]item{}
	m.walk(t, root.tree, "", items)
	if n := root.stats; n.Files+n.Dirs+n.Others != int64(len(items)) {
		t.Errorf("%+v for %d items", n, len(items))
	}
	return items, nil
}

func (m *memory) walk(t testing.TB, id seal.ChunkID, dir string, items map[string]item) {
	tree, err := snapshot.ParseTree(m.commit[id])
	must(t, err)
	for _, n := range tree.Nodes {
		path, data := dir+"/"+string(n.Name), ""
		for row := range slices.Chunk(n.Content, snapshot.RowSize) {
			data += string(m.commit[snapshot.RowAt(row, 0).ID])
		}
		if int64(len(data)) != n.Size {
			t.Errorf("the commit lacks chunks of %q", path)
		}
		if items[path] = (item{n, data}); n.Type == snapshot.Dir {
			m.walk(t, n.Tree, path, items)
		}
	}
}
