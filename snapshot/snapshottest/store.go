package snapshottest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/zeebo/blake3"

	"holdfast/chunker"
	"holdfast/seal"
	"holdfast/snapshot"
)

// MemStore is a Sink and a Source in memory, with small chunks.
type MemStore struct {
	Mu         sync.Mutex
	DataChunks map[seal.ChunkID][]byte
	Trees      map[seal.ChunkID][]byte
	Expected   map[seal.ChunkID]bool
	Files      int // calls of File
	Reads      int // calls of Tree as a source
	ChunkSize  int // of a chunk

	// DuringFile, if set, is called when File has read its first chunk.
	DuringFile func(first []byte)
	// FailChunk, if set, is asked before a chunk is given out.
	FailChunk func(id seal.ChunkID) error
}

// NewMemStore returns an empty store.
func NewMemStore() *MemStore {
	return &MemStore{
		DataChunks: map[seal.ChunkID][]byte{},
		Trees:      map[seal.ChunkID][]byte{},
		Expected:   map[seal.ChunkID]bool{},
		ChunkSize:  3000,
	}
}

// Keys returns the fixed keys with which a MemStore names its chunks.
func Keys() seal.Keys {
	var k seal.Keys
	for i := range 32 {
		k.DedupData[i], k.DedupTree[i] = byte(i), byte(100+i)
	}
	return k
}

// ID returns the ID of a chunk under Keys.
func ID(kind seal.Kind, p []byte) seal.ChunkID {
	key := Keys().DedupData
	if kind == seal.KindTree {
		key = Keys().DedupTree
	}
	h, err := blake3.NewKeyed(key[:])
	if err != nil {
		panic(err)
	}
	h.Write(p)
	return seal.ChunkID(h.Sum(nil))
}

// File cuts a file into chunks of ChunkSize, and stores them.
func (m *MemStore) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	var c snapshot.Content
	buf := make([]byte, m.ChunkSize)
	for {
		n, err := io.ReadFull(r, buf)
		if n > 0 {
			m.add(&c, buf[:n])
		}
		if err == io.EOF || err == io.ErrUnexpectedEOF {
			break
		}
		if err != nil {
			return snapshot.Content{}, fmt.Errorf("read: %w", err)
		}
		if ctx.Err() != nil {
			return snapshot.Content{}, ctx.Err()
		}
	}
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Files++
	return c, nil
}

func (m *MemStore) add(c *snapshot.Content, p []byte) {
	id := ID(seal.KindData, p)
	m.Mu.Lock()
	if _, ok := m.DataChunks[id]; !ok {
		m.DataChunks[id] = append([]byte(nil), p...)
		c.New += int64(len(p))
	}
	hook := m.DuringFile
	m.Mu.Unlock()
	if hook != nil && c.Size == 0 {
		hook(p)
	}
	c.Size += int64(len(p))
	c.Rows = snapshot.AppendRow(c.Rows, snapshot.Row{ID: id, Length: int64(len(p))})
}

// Tree stores a tree object.
func (m *MemStore) Tree(_ context.Context, p []byte) (seal.ChunkID, error) {
	id := ID(seal.KindTree, p)
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Trees[id] = append([]byte(nil), p...)
	return id, nil
}

// source is the reading side: both sides have a method Tree.
type memSource struct{ *MemStore }

// Source returns the side of the store that reads.
func (m *MemStore) Source() snapshot.Source { return memSource{m} }

func (m memSource) Tree(_ context.Context, id seal.ChunkID) ([]byte, error) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Reads++
	p, ok := m.Trees[id]
	if !ok {
		return nil, fmt.Errorf("no tree object %s", id)
	}
	return p, nil
}

func (m memSource) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	for i := range len(rows) / snapshot.RowSize {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		id := snapshot.RowAt(rows, i).ID
		m.Mu.Lock()
		p, ok := m.DataChunks[id]
		fail := m.FailChunk
		m.Mu.Unlock()
		if fail != nil {
			if err := fail(id); err != nil {
				return err
			}
		}
		if !ok {
			return fmt.Errorf("no chunk %s", id)
		}
		if err := f(i, append([]byte(nil), p...)); err != nil {
			return err
		}
	}
	return nil
}

func (m memSource) Expect(id seal.ChunkID) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Expected[id] = true
}

// PutTree stores a hand-made directory.
func (m *MemStore) PutTree(t testing.TB, nodes ...snapshot.Node) seal.ChunkID {
	t.Helper()
	w := snapshot.NewDirWriter(m)
	for i := range nodes {
		if err := w.Add(context.Background(), &nodes[i]); err != nil {
			t.Fatal(err)
		}
	}
	id, err := w.Close(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// PutFile makes a node with stored content.
func (m *MemStore) PutFile(t testing.TB, name string, content []byte) snapshot.Node {
	t.Helper()
	n := snapshot.Node{Name: []byte(name), Type: snapshot.File, Mode: 0o644, Size: int64(len(content))}
	for len(content) > 0 {
		p := content[:min(len(content), m.ChunkSize)]
		content = content[len(p):]
		id := ID(seal.KindData, p)
		m.DataChunks[id] = p
		n.Content = snapshot.AppendRow(n.Content, snapshot.Row{ID: id, Length: int64(len(p))})
	}
	return n
}

// TreeObject is a tree object as it is encoded, with whatever it should not hold.
type TreeObject struct {
	V      uint64           `cbor:"v"`
	Nodes  *[]snapshot.Node `cbor:"nodes,omitempty"`
	Parts  *[]seal.ChunkID  `cbor:"parts,omitempty"`
	Chunks *[]byte          `cbor:"chunks,omitempty"`
}

// NodesObject returns a tree object that holds nodes.
func NodesObject(v uint64, nodes []snapshot.Node) TreeObject {
	return TreeObject{V: v, Nodes: &nodes}
}

// PartsObject returns a tree object that lists the parts of a directory.
func PartsObject(v uint64, ids []seal.ChunkID) TreeObject {
	return TreeObject{V: v, Parts: &ids}
}

// ChunksObject returns a tree object that lists chunks.
func ChunksObject(v uint64, rows []byte) TreeObject {
	return TreeObject{V: v, Chunks: &rows}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// DrawBytes returns n random bytes.
func DrawBytes(rng *rand.Rand, n int) []byte {
	p := make([]byte, n)
	rand.NewChaCha8([32]byte{byte(rng.Uint32()), byte(rng.Uint32())}).Read(p)
	return p
}

// CutFile is PutFile with the chunks of a real backup.
func (m *MemStore) CutFile(t *testing.T, name string, content []byte) snapshot.Node {
	var c snapshot.Content
	cutter := chunker.New(Keys().Chunker)
	cutter.Reset(bytes.NewReader(content))
	for p, err := cutter.Next(); err != io.EOF; p, err = cutter.Next() {
		must(t, err)
		m.add(&c, p)
	}
	return snapshot.Node{Name: []byte(name), Type: snapshot.File, Mode: 0o644, Size: c.Size, Content: c.Rows}
}

// CountFetches has a store list the chunks that it gives out.
func (m *MemStore) CountFetches() *[]seal.ChunkID {
	var fetched []seal.ChunkID
	clear(m.Expected)
	m.FailChunk = func(id seal.ChunkID) error { fetched = append(fetched, id); return nil }
	return &fetched
}
