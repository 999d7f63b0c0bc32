package tabletest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/table"
	"holdfast/seal"
)

// Memory is a table.Store in memory. The zero value is empty and writable. It never frees content.
type Memory struct {
	// Now is the clock of transactions; nil means time.Now. Set it before the first use.
	Now func() time.Time

	root    atomic.Pointer[node]
	content sync.Map // from seal.ChunkID to []byte
	added   atomic.Int64
	faults  atomic.Pointer[Faults]

	writing sync.Mutex
	number  uint64
}

// Faults are what a Memory pretends.
type Faults struct {
	Write error                   // ends every Update and Add; it makes the store unwritable
	Read  func(table.Chunk) error // is asked before each chunk is read
	Stale string                  // why views may be stale

	Unsure bool  // as in table.State
	Needs  int64 // the same
}

// Fail replaces the store's faults.
func (m *Memory) Fail(f Faults) { m.faults.Store(&f) }

func (m *Memory) fault() Faults {
	if f := m.faults.Load(); f != nil {
		return *f
	}
	return Faults{}
}

// Added returns how many bytes all uploads have added.
func (m *Memory) Added() int64 { return m.added.Load() }

// State implements table.Store.
func (m *Memory) State() table.State {
	f := m.fault()
	s := table.State{Writable: f.Write == nil, Stale: f.Stale != "", Why: f.Stale, Unsure: f.Unsure, Needs: f.Needs}
	if f.Write != nil {
		s.Why = f.Write.Error()
	}
	return s
}

// View implements table.Reader.
func (m *Memory) View(_ context.Context, read func(table.View) error) error {
	return read(m.root.Load())
}

// Read implements table.Reader.
func (m *Memory) Read(ctx context.Context, chunks []table.Chunk, f func(int, []byte) error) error {
	for i, c := range chunks {
		if err := ctx.Err(); err != nil {
			return err
		}
		if fail := m.fault().Read; fail != nil {
			if err := fail(c); err != nil {
				return err
			}
		}
		plain, ok := m.content.Load(c.ID)
		if !ok {
			return fmt.Errorf("read chunk %x: it was never added", c.ID[:])
		}
		if err := f(i, plain.([]byte)); err != nil {
			return err
		}
	}
	return nil
}

// Update implements table.Store.
func (m *Memory) Update(ctx context.Context, change func(table.Tx) error) error {
	if err := m.refusal(ctx); err != nil {
		return err
	}
	m.writing.Lock()
	defer m.writing.Unlock()
	m.number++
	t := &tx{node: m.root.Load(), number: m.number, time: time.Now()}
	if m.Now != nil {
		t.time = m.Now()
	}
	if err := change(t); err != nil {
		return err
	}
	if t.beyond || t.size > table.MaxTransaction {
		return table.ErrTooLarge
	}
	m.root.Store(t.node)
	return nil
}

func (m *Memory) refusal(ctx context.Context) error {
	if err := m.fault().Write; err != nil {
		return err
	}
	return ctx.Err()
}

type tx struct {
	*node
	number uint64
	time   time.Time
	size   int
	beyond bool // a row breaks a limit
}

func (t *tx) Number() uint64  { return t.number }
func (t *tx) Time() time.Time { return t.time }

func (t *tx) Chunks(u table.Upload) []table.Chunk { return slices.Clone(u.(*upload).chunks) }

func (t *tx) Put(row table.Row) {
	t.count(row)
	t.node = t.with(row)
}

func (t *tx) Delete(key []byte) {
	t.count(table.Row{Key: key})
	t.node = t.without(key)
}

func (t *tx) count(r table.Row) {
	t.size += len(r.Key) + len(r.Value) + 64*len(r.Chunks)
	if len(r.Key) == 0 || r.Key[0] == 0 || len(r.Key) > table.MaxKey || len(r.Value) > table.MaxValue || len(r.Chunks) > table.MaxChunks {
		t.beyond = true
	}
}

// NewUpload implements table.Store.
func (m *Memory) NewUpload() table.Upload { return &upload{store: m} }

type upload struct {
	store  *Memory
	chunks []table.Chunk
}

func (u *upload) Add(ctx context.Context, plain []byte) error {
	if err := u.store.refusal(ctx); err != nil {
		return err
	}
	if len(plain) == 0 || len(plain) > table.MaxChunk {
		return fmt.Errorf("add a chunk of %d bytes: %w", len(plain), table.ErrTooLarge)
	}
	id := seal.ChunkID(sha256.Sum256(plain))
	if _, known := u.store.content.Load(id); !known {
		u.store.content.Store(id, bytes.Clone(plain))
	}
	u.store.added.Add(int64(len(plain)))
	u.chunks = append(u.chunks, table.Chunk{ID: id, Size: uint32(len(plain))})
	return nil
}

// Close forgets the chunks, so that a transaction which uses a closed upload shows in tests.
func (u *upload) Close() { u.chunks = nil }
