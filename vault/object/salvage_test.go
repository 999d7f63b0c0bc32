package object

import (
	"context"
	"errors"
	"sync"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/store"
)

// torn is a holder whose copies are damaged in every fourth group, from one on.
type torn struct {
	shardrpc.Holder
	from int64
}

func (h torn) Get(context.Context, shardrpc.Ref, ident.CID, int64, []byte) ([]byte, error) {
	return nil, shardrpc.ErrNotFound
}

func (h torn) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	if !shardrpc.TakesDamaged(ctx) {
		return nil, shardrpc.ErrNotFound
	}
	for group := off / store.GroupSize; group*store.GroupSize < off+n; group++ {
		if group%4 == h.from {
			return nil, shardrpc.ErrCorrupt
		}
	}
	return h.Holder.Range(ctx, ref, want, size, off, n, dst)
}

// A segment of which no shard is whole is read, in one piece and chunk by chunk, as long as k
// shards have each group of it; and what is lost is lost in no more time.
func TestReadFromDamagedShards(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	data := noise(3<<20, 1)
	c := b.store(w, data)
	b.finish(w)
	var told sync.Map // segments
	damage := func(from map[int]int64) func(*ReaderConfig) {
		return func(cfg *ReaderConfig) {
			holder := cfg.Holder
			cfg.Salvaged = func(segment ident.CID) { told.Store(segment, true) }
			cfg.Holder = func(node ident.PublicKey) shardrpc.Holder {
				for i := range 4 {
					if first, is := from[i]; is && b.key(i) == node {
						return torn{holder(node), first}
					}
				}
				return holder(node)
			}
		}
	}
	different := damage(map[int]int64{0: 0, 1: 1, 2: 2, 3: 3})
	b.mustLoad(b.reader(different), c, data)
	segments := 0
	told.Range(func(any, any) bool { segments++; return true })
	if segments != 1 {
		t.Errorf("told of %d segments, not of one", segments)
	}
	r := b.reader(different)
	for rows, at := c.Rows, 0; len(rows) > 0; rows = rows[rowSize:] {
		r.plan.forget()
		p, err := load(r, Content{Rows: rows[:rowSize]})
		if err != nil || string(p) != string(data[at:at+len(p)]) {
			t.Fatalf("a chunk at %d: %v", at, err)
		}
		at += len(p)
	}
	if _, err := load(b.reader(damage(map[int]int64{0: 1, 1: 1, 2: 1})), c); !errors.Is(err, ErrLost) {
		t.Errorf("the same groups are bad in three of four: %v", err)
	}
}

// The only copy that is left of a row gives its good groups, although no other holder speaks of damage.
func TestRangeOfTheOnlyDamagedShard(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	c := b.store(w, noise(1<<20, 1))
	b.finish(w)
	r := b.reader(func(cfg *ReaderConfig) {
		holder, locate := cfg.Holder, cfg.Locate
		cfg.Holder = func(node ident.PublicKey) shardrpc.Holder { return torn{holder(node), 1} }
		cfg.Locate = func(segment ident.CID) (Location, error) {
			l, err := locate(segment)
			l.Nodes = []ident.PublicKey{l.Nodes[0], {}, {}, {}}
			return l, err
		}
	})
	chunk, err := r.resolve(seal.KindData, seal.ChunkID(c.Rows))
	if err != nil {
		t.Fatal(err)
	}
	at, err := r.locate(chunk.places[0].Segment)
	if err != nil {
		t.Fatal(err)
	}
	p := make([]byte, 3)
	if err := r.readRange(t.Context(), at, 0, p); err != nil || string(p) != "age" {
		t.Errorf("a good group: %q, %v", p, err)
	}
	if err := r.readRange(t.Context(), at, store.GroupSize, p); !errors.Is(err, ErrLost) {
		t.Errorf("a bad group: %v", err)
	}
}

// truncated is a holder whose copies lack their last bytes.
type truncated struct{ torn }

func (h truncated) Range(ctx context.Context, ref shardrpc.Ref, want ident.CID, size, off, n int64, dst []byte) ([]byte, error) {
	if off+n > size-100 {
		return nil, shardrpc.ErrCorrupt
	}
	return h.Holder.Range(ctx, ref, want, size, off, n, dst)
}

func TestLostEndCostsOnlyItsChunks(t *testing.T) {
	b := newBed(t, erasure.Code{K: 2, N: 4}, 0)
	w := b.writer()
	files := [][]byte{noise(100<<10, 1), noise(100<<10, 2), noise(100<<10, 3), noise(100<<10, 4)}
	var stored []Content
	for _, p := range files {
		stored = append(stored, b.store(w, p))
	}
	b.finish(w)
	r := b.reader(func(cfg *ReaderConfig) {
		holder := cfg.Holder
		cfg.Guesses = true
		cfg.Holder = func(node ident.PublicKey) shardrpc.Holder { return truncated{torn{Holder: holder(node)}} }
	})
	whole := 0
	for i, c := range stored {
		if p, err := load(r, c); err == nil && string(p) == string(files[i]) {
			whole++
		} else if !errors.Is(err, ErrLost) {
			t.Errorf("file %d: %v", i, err)
		}
	}
	if whole == 0 || whole == len(files) {
		t.Errorf("%d of %d files were read", whole, len(files))
	}
}
