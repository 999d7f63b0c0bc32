package treetest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/view/tree"
)

// Modified is the time of every node: 2026-03-01 00:00 UTC. Snapshots follow a day apart.
const Modified = 1772323200

// Vault holds snapshots, the last of which is the latest. The zero value is empty.
type Vault struct {
	All []catalog.Snapshot

	Fetched, Expected atomic.Int64 // data chunks
	Warnings          atomic.Int64
	Failures          atomic.Int64
	Unclosed          atomic.Int64 // connections and sources

	stored sync.Map
}

// Put stores a chunk.
func (v *Vault) Put(p []byte) seal.ChunkID {
	id := seal.ChunkID(blake3.Sum256(p))
	v.stored.Store(id, p)
	return id
}

// Lose makes a chunk unreadable.
func (v *Vault) Lose(id seal.ChunkID) { v.stored.Delete(id) }

// Object stores a tree object of "nodes", "parts" or "chunks".
func (v *Vault) Object(kind string, content any) seal.ChunkID {
	return v.Put(wire.MustEncode(map[string]any{"v": 1, kind: content}))
}

// File stores a file of these chunks.
func (v *Vault) File(name string, chunks ...string) snapshot.Node {
	n := snapshot.Node{Name: []byte(name), Type: snapshot.File, Mode: 0o640, MTime: snapshot.Time{Modified}}
	for _, c := range chunks {
		n.Content = snapshot.AppendRow(n.Content, snapshot.Row{ID: v.Put([]byte(c)), Length: int64(len(c))})
		n.Size += int64(len(c))
	}
	return n
}

// Link returns a symbolic link.
func Link(name, target string) snapshot.Node {
	return snapshot.Node{Name: []byte(name), Type: snapshot.Symlink, Mode: 0o777, MTime: snapshot.Time{Modified}, Target: []byte(target)}
}

// Dir stores a folder.
func (v *Vault) Dir(name string, nodes ...snapshot.Node) snapshot.Node {
	nodes = append([]snapshot.Node{}, nodes...)
	slices.SortFunc(nodes, func(a, b snapshot.Node) int { return bytes.Compare(a.Name, b.Name) })
	return snapshot.Node{Name: []byte(name), Type: snapshot.Dir, Mode: 0o750, MTime: snapshot.Time{Modified}, Tree: v.Object("nodes", nodes)}
}

// Parted stores a folder whose parts are these folders.
func (v *Vault) Parted(name string, parts ...snapshot.Node) snapshot.Node {
	var ids []seal.ChunkID
	for _, p := range parts {
		ids = append(ids, p.Tree)
	}
	n := v.Dir(name)
	n.Tree = v.Object("parts", ids)
	return n
}

// Add adds a snapshot, which may be changed until the next call.
func (v *Vault) Add(nodes ...snapshot.Node) *catalog.Snapshot {
	s := catalog.Snapshot{Device: "till", Open: true, Info: snapshot.Snapshot{Host: "till", Root: v.Dir("", nodes...).Tree}}
	s.Link.CID, s.Link.Time = ident.SumDagCBOR(fmt.Append(nil, len(v.All))), time.Unix(Modified, 0).UTC().AddDate(0, 0, len(v.All))
	v.All = append(v.All, s)
	return &v.All[len(v.All)-1]
}

// Serve returns the vault's Tree. At the test's end it must close all that it has opened.
func (v *Vault) Serve(t testing.TB) *tree.Tree {
	t.Helper()
	served, err := tree.New(t.Context(), tree.Config{Connect: v.Connect, Warn: func(s string) { v.Warnings.Add(1); t.Log(s) }, Failed: func(error) { v.Failures.Add(1) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if served.Close(); v.Unclosed.Load() != 0 {
			t.Errorf("%d connections and sources are still open", v.Unclosed.Load())
		}
	})
	return served
}

// Connect is for a tree.Config.
func (v *Vault) Connect(context.Context) (tree.Vault, error) {
	v.Unclosed.Add(1)
	last := func(among []catalog.Snapshot) (catalog.Snapshot, error) {
		if len(among) == 0 {
			return catalog.Snapshot{}, catalog.ErrNoSnapshot
		}
		return among[len(among)-1], nil
	}
	return tree.Vault{
		Name: "shop", Choice: catalog.Choice{All: slices.Clone(v.All), Latest: last}, Close: source{v}.Close,
		Read: func(context.Context, catalog.Snapshot) (tree.Source, error) {
			v.Unclosed.Add(1)
			return source{v}, nil
		},
	}, nil
}

// Bucket adds a snapshot, and returns it as the only bucket of a state of the buckets.
func (v *Vault) Bucket(name string, nodes ...snapshot.Node) tree.Buckets {
	s := v.Add(nodes...)
	s.Bucket = name
	v.Unclosed.Add(1)
	return oneBucket{source{v}, *s}
}

type oneBucket struct {
	source
	snap catalog.Snapshot
}

func (b oneBucket) All() []catalog.Snapshot       { return []catalog.Snapshot{b.snap} }
func (b oneBucket) Source(string) snapshot.Source { return b.source }

type source struct{ v *Vault }

func (s source) Close()              { s.v.Unclosed.Add(-1) }
func (s source) Expect(seal.ChunkID) { s.v.Expected.Add(1) }

// Tree fails as a broken connection does, with an error that could be mistaken for an end.
func (s source) Tree(_ context.Context, id seal.ChunkID) ([]byte, error) {
	if p, ok := s.v.stored.Load(id); ok {
		return p.([]byte), nil
	}
	return nil, io.EOF
}

func (s source) Chunks(ctx context.Context, rows []byte, f func(int, []byte) error) error {
	for i := range len(rows) / snapshot.RowSize {
		s.v.Fetched.Add(1)
		p, err := s.Tree(ctx, snapshot.RowAt(rows, i).ID)
		if err == nil {
			err = f(i, p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
