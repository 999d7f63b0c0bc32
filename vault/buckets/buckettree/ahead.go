package buckettree

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"holdfast/bucket/table"
	"holdfast/seal"
)

// Small objects are read together, so that each does not cost a round trip.
const (
	mostExpected = 256
	smallChunk   = 64 << 10
)

type ahead struct {
	expected chan seal.ChunkID

	mu           sync.Mutex              // held while a batch is read
	batch, older map[seal.ChunkID][]byte // the last two
}

// ByPlace orders chunks so that a table reads neighbours together.
func ByPlace(a, b table.Chunk) int {
	return cmp.Or(cmp.Compare(a.Log, b.Log), cmp.Compare(a.Record, b.Record), cmp.Compare(a.Offset, b.Offset))
}

// Expect implements snapshot.Source.
func (t *Tree) Expect(id seal.ChunkID) {
	select {
	case t.ahead.expected <- id:
	default:
	}
}

// readAhead returns a small chunk if it can be read together with others that are expected. It returns nil
// otherwise, also after an error.
func (t *Tree) readAhead(ctx context.Context, c table.Chunk) []byte {
	if c.Size > smallChunk {
		return nil
	}
	a := &t.ahead
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, kept := range []map[seal.ChunkID][]byte{a.batch, a.older} {
		if plain := kept[c.ID]; plain != nil {
			return plain
		}
	}
	chunks := []table.Chunk{c}
	for range len(a.expected) {
		if found, err := t.places.find(<-a.expected, 1); err == nil && found[0].Size <= smallChunk && found[0].ID != c.ID {
			chunks = append(chunks, found[0])
		}
	}
	if len(chunks) == 1 {
		return nil
	}
	slices.SortFunc(chunks, ByPlace)
	a.batch, a.older = map[seal.ChunkID][]byte{}, a.batch
	_ = t.table.Read(ctx, chunks, func(i int, plain []byte) error { // a chunk that fails is reported when it is read alone
		a.batch[chunks[i].ID] = bytes.Clone(plain)
		return nil
	})
	return a.batch[c.ID]
}
