package snapshot_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/snapshot/snapshottest"
)

// readAll reads a directory back.
func readAll(t testing.TB, m *snapshottest.MemStore, id seal.ChunkID) ([]snapshot.Node, error) {
	t.Helper()
	d, err := snapshot.NewDirReader(t.Context(), m.Source(), id, 0)
	if err != nil {
		return nil, err
	}
	var out []snapshot.Node
	for {
		n, err := d.Read(t.Context())
		if err == io.EOF {
			return out, nil
		}
		if err != nil {
			return out, err
		}
		out = append(out, *n)
	}
}

// Directories of every size come back, in objects within the limits.
func TestDirectorySizes(t *testing.T) {
	for _, n := range []int{0, 1, 255, 256, 257, 1000, 4096, 20000} {
		m := snapshottest.NewMemStore()
		want := snapshottest.Numbered(n)
		got, err := readAll(t, m, m.PutTree(t, want...))
		if err != nil || len(got) != n {
			t.Fatalf("%d nodes came back as %d: %v", n, len(got), err)
		}
		for i := range got {
			if !bytes.Equal(wire.MustEncode(got[i]), wire.MustEncode(want[i])) {
				t.Fatalf("node %d: %+v", i, got[i])
			}
		}
		for _, p := range m.Trees {
			tree, err := snapshot.ParseTree(p)
			if err != nil || len(p) > snapshot.PartBytes+1000 || len(tree.Nodes) > snapshot.MaxNodes {
				t.Fatalf("an object of %d bytes and %d nodes: %v", len(p), len(tree.Nodes), err)
			}
		}
		if n < snapshot.PartNodes && len(m.Trees) != 1 {
			t.Errorf("%d nodes in %d objects", n, len(m.Trees))
		}
	}
}

// Where a directory is cut is in the format: after a node whose hash says so.
func TestDirectoryCuts(t *testing.T) {
	m := snapshottest.NewMemStore()
	id := m.PutTree(t, snapshottest.Numbered(5000)...)
	top, err := snapshot.ParseTree(m.Trees[id])
	if err != nil || top.Kind != snapshot.Parts {
		t.Fatal(top.Kind, err)
	}
	for i, p := range top.Parts {
		part, err := snapshot.ParseTree(m.Trees[p])
		if err != nil {
			t.Fatal(err)
		}
		for k, n := range part.Nodes {
			last := k == len(part.Nodes)-1
			mustCut := k+1 >= 256 && snapshot.CutsAfter(n.Name) || k+1 == 4096
			if mustCut != last && i < len(top.Parts)-1 {
				t.Fatalf("part %d of %d nodes is cut wrongly at %d", i, len(part.Nodes), k)
			}
		}
	}
}

// One more file in a large directory changes few objects.
func TestDirectoryInsertion(t *testing.T) {
	m := snapshottest.NewMemStore()
	nodes := snapshottest.Numbered(20000)
	m.PutTree(t, nodes...)
	before := len(m.Trees)
	nodes = slices.Insert(nodes, 7000, snapshot.Node{Name: []byte("006999x"), Type: snapshot.Fifo})
	m.PutTree(t, nodes...)
	if more := len(m.Trees) - before; more > 4 {
		t.Errorf("%d of %d objects changed", more, before)
	}
}

// Large nodes end a part by its bytes.
func TestDirectoryOfLargeNodes(t *testing.T) {
	m := snapshottest.NewMemStore()
	var nodes []snapshot.Node
	for i := range 40 {
		n := snapshot.Node{Name: fmt.Appendf(nil, "%03d", i), Type: snapshot.Fifo}
		n.Xattrs = []snapshot.Xattr{{Name: []byte("user.x"), Value: bytes.Repeat([]byte{byte(i)}, 100_000)}}
		if i == 7 {
			n.Xattrs[0].Value = make([]byte, snapshot.MaxXattrs-100)
		}
		nodes = append(nodes, n)
	}
	got, err := readAll(t, m, m.PutTree(t, nodes...))
	if err != nil || len(got) != len(nodes) {
		t.Fatal(len(got), err)
	}
	for _, p := range m.Trees {
		if tree, _ := snapshot.ParseTree(p); len(p) > snapshot.PartBytes+1000 && len(tree.Nodes) > 1 {
			t.Errorf("an object of %d bytes", len(p))
		}
	}
}

func TestDirReaderRefuses(t *testing.T) {
	m := snapshottest.NewMemStore()
	store := func(v any) seal.ChunkID {
		id, err := m.Tree(t.Context(), wire.MustEncode(v))
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	a := m.PutTree(t, snapshot.Node{Name: []byte("a"), Type: snapshot.Fifo})
	b := m.PutTree(t, snapshot.Node{Name: []byte("b"), Type: snapshot.Fifo})
	parts := store(snapshottest.PartsObject(1, []seal.ChunkID{a, b}))
	if got, err := readAll(t, m, parts); err != nil || len(got) != 2 {
		t.Fatal(got, err)
	}
	for name, id := range map[string]seal.ChunkID{
		"parts out of order": store(snapshottest.PartsObject(1, []seal.ChunkID{b, a})),
		"a part twice":       store(snapshottest.PartsObject(1, []seal.ChunkID{a, a})),
		"parts of parts":     store(snapshottest.PartsObject(1, []seal.ChunkID{parts})),
		"a chunk list":       store(snapshottest.ChunksObject(1, snapshot.AppendRow(nil, snapshot.Row{Length: 1}))),
		"a missing part":     store(snapshottest.PartsObject(1, []seal.ChunkID{a, {9}})),
	} {
		if _, err := readAll(t, m, id); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if _, err := snapshot.NewDirReader(t.Context(), m.Source(), a, snapshot.MaxDepth+1); !errors.Is(err, snapshot.ErrTree) {
		t.Errorf("too deep: %v", err)
	}
}

// A reader that let go of a large part finds its place again.
func TestDirReaderRests(t *testing.T) {
	m := snapshottest.NewMemStore()
	nodes := snapshottest.Numbered(3000)
	for i := range nodes {
		nodes[i].User = "somebody with quite a long name, so that a part is large"
	}
	id := m.PutTree(t, nodes...)
	d, err := snapshot.NewDirReader(t.Context(), m.Source(), id, snapshot.DeepLevel+1)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3000 {
		n, err := d.Read(t.Context())
		if err != nil || string(n.Name) != fmt.Sprintf("%06d", i) {
			t.Fatalf("node %d: %v %v", i, n, err)
		}
		if i%100 == 0 {
			if d.Rest(); d.Nodes() != nil && d.Size() > snapshot.DeepTree {
				t.Fatal("nothing was let go")
			}
		}
	}
	if _, err := d.Read(t.Context()); err != io.EOF {
		t.Fatal(err)
	}
}

// 100,000 entries are written and read in seconds, a part at a time.
func TestLargeDirectory(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "100,000 entries, by one goroutine")
	m := snapshottest.NewMemStore()
	nodes := snapshottest.Numbered(100_000)
	start := time.Now()
	id := m.PutTree(t, nodes...)
	written := time.Now()
	got, err := readAll(t, m, id)
	if err != nil || len(got) != len(nodes) {
		t.Fatal(len(got), err)
	}
	t.Logf("write %v, read %v, %d objects", written.Sub(start), time.Since(written), len(m.Trees))
}

func BenchmarkDirectory(b *testing.B) {
	nodes := snapshottest.Numbered(1000)
	for i := range nodes {
		nodes[i].CTime, nodes[i].UID, nodes[i].User = snapshot.Time{int64(i), 1}, 1000, "alice"
		nodes[i].Size, nodes[i].Content = 9, snapshot.AppendRow(nil, snapshot.Row{ID: seal.ChunkID{1}, Length: 9})
	}
	b.Run("write", func(b *testing.B) {
		for b.Loop() {
			snapshottest.NewMemStore().PutTree(b, nodes...)
		}
	})
	p := wire.MustEncode(snapshottest.NodesObject(1, nodes))
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			if _, err := snapshot.ParseTree(p); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// What no reader would accept is not written.
func TestWriterRefusesNamesOutOfOrder(t *testing.T) {
	for _, second := range []string{"a", "b"} {
		w := snapshot.NewDirWriter(snapshottest.NewMemStore())
		must(t, w.Add(t.Context(), &snapshot.Node{Name: []byte("b"), Type: snapshot.File}))
		if err := w.Add(t.Context(), &snapshot.Node{Name: []byte(second), Type: snapshot.File}); !errors.Is(err, snapshot.ErrTree) {
			t.Errorf("%s after b: %v", second, err)
		}
	}
}
