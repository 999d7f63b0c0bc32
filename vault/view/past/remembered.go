package past

import (
	"bytes"
	"context"
	"sync"

	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// This file lets an Examiner use the folders that a Reader has just read. It would otherwise open two snapshots for
// each version of a history.

// remembered has tree objects by their IDs. Nil keeps none.
type remembered struct {
	mu      sync.Mutex
	objects snapshot.Memo[seal.ChunkID, []byte]
}

func (r *remembered) get(id seal.ChunkID) (_ []byte, ok bool) {
	if r == nil {
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	object, ok := r.objects.Get(id)
	return bytes.Clone(object), ok
}

func (r *remembered) put(id seal.ChunkID, object []byte) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.objects.Put(id, bytes.Clone(object), len(object), 1)
}

// SharedWith returns a Reader and an Examiner that read each tree object only once, as far as memory allows.
func (r Reader) SharedWith(e catalog.Examiner) (Reader, catalog.Examiner) {
	r.remembered = &remembered{objects: snapshot.Memo[seal.ChunkID, []byte]{Room: memoRoom()}}
	e.Read = func(_ context.Context, s catalog.Snapshot) (catalog.Data, error) {
		return lazyData{&trees{reader: r, snap: &s}}, nil
	}
	return r, e
}

// lazyData is a snapshot that is opened only for what is not remembered.
type lazyData struct{ *trees }

func (d lazyData) Chunks(ctx context.Context, rows []byte, f func(i int, plain []byte) error) error {
	if err := d.open(ctx); err != nil {
		return err
	}
	return d.Data.Chunks(ctx, rows, f)
}

func (lazyData) Expect(seal.ChunkID) {}

func (d lazyData) Close() { d.closeIfOpen() }
