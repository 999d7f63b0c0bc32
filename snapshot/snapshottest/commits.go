package snapshottest

import (
	"context"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/snapshot"
)

// Commits is a snapshot.Store in memory that takes one commit after another. Only File may be called from several goroutines.
type Commits struct {
	*MemStore
	Homes   map[seal.ChunkID][]snapshot.Home // of committed chunks, the newest last
	Barred  map[snapshot.Home]bool
	Refers  map[snapshot.Home]bool // the present commit
	LookUps int                    // calls of Reuse, Keep and Tree

	storing sync.Mutex
	pending []seal.ChunkID
	count   int
}

// NewCommits returns an empty store that cuts chunks of that size.
func NewCommits(chunkSize int) *Commits {
	c := &Commits{MemStore: NewMemStore(), Homes: map[seal.ChunkID][]snapshot.Home{}, Barred: map[snapshot.Home]bool{}}
	c.ChunkSize = chunkSize
	c.Begin()
	return c
}

// Begin drops what is not committed.
func (c *Commits) Begin() { c.pending, c.Refers = nil, map[snapshot.Home]bool{} }

// Commit spreads the new chunks over three new homes.
func (c *Commits) Commit() {
	c.count++
	for _, id := range c.pending {
		home := snapshot.Home{Segment: ident.SumRaw([]byte{byte(c.count), byte(c.count >> 8), id[0] % 3})}
		if !slices.Contains(c.Homes[id], home) {
			c.Homes[id] = append(c.Homes[id], home)
		}
		c.Refers[home] = true
	}
	c.pending = nil
}

// BarAny bars a home of an earlier commit.
func (c *Commits) BarAny(rng *rand.Rand) {
	home := snapshot.Home{Segment: ident.SumRaw([]byte{byte(1 + rng.IntN(max(c.count, 1))), 0, byte(rng.IntN(3))})}
	c.Barred[home] = true
}

// Reuse implements snapshot.Store.
func (c *Commits) Reuse(_ seal.Kind, id seal.ChunkID) (snapshot.Home, bool) {
	homes := c.Homes[id]
	if len(homes) == 0 {
		c.LookUps++
		return snapshot.Home{}, false
	}
	return homes[len(homes)-1], c.Keep(homes[len(homes)-1])
}

// Keep implements snapshot.Store.
func (c *Commits) Keep(home snapshot.Home) bool {
	c.LookUps++
	if c.Barred[home] {
		return false
	}
	c.Refers[home] = true
	return true
}

// File implements snapshot.Sink.
func (c *Commits) File(ctx context.Context, r io.Reader) (snapshot.Content, error) {
	content, err := c.MemStore.File(ctx, r)
	for row := range slices.Chunk(content.Rows, snapshot.RowSize) {
		c.store(snapshot.RowAt(row, 0).ID)
	}
	return content, err
}

// Tree implements snapshot.Sink.
func (c *Commits) Tree(ctx context.Context, p []byte) (seal.ChunkID, error) {
	id, err := c.MemStore.Tree(ctx, p)
	c.store(id)
	return id, err
}

func (c *Commits) store(id seal.ChunkID) {
	c.storing.Lock()
	defer c.storing.Unlock()
	if _, ok := c.Reuse(0, id); !ok {
		c.pending = append(c.pending, id)
	}
}

// ChunksOf returns all tree objects and data chunks below a root, by a plain walk.
func (m *MemStore) ChunksOf(t testing.TB, root seal.ChunkID) map[seal.ChunkID]bool {
	t.Helper()
	src := notedTrees{m.Source(), map[seal.ChunkID]bool{}}
	err := snapshot.Walk(t.Context(), src, root, "/", func(_ string, n *snapshot.Node) error {
		return snapshot.Rows(t.Context(), src, n, func(rows []byte) error {
			for row := range slices.Chunk(rows, snapshot.RowSize) {
				src.read[snapshot.RowAt(row, 0).ID] = true
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return src.read
}

type notedTrees struct {
	snapshot.Source
	read map[seal.ChunkID]bool
}

func (s notedTrees) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	s.read[id] = true
	return s.Source.Tree(ctx, id)
}
