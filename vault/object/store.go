package object

import (
	"context"
	"fmt"

	"holdfast/seal"
)

// scratchSize is room for any compressed chunk: zstd never needs more.
const scratchSize = seal.MaxChunk + 64<<10

// chunkName tells chunks apart within a vault.
type chunkName struct {
	id   seal.ChunkID
	kind seal.Kind
}

// store names a chunk, and stores it if it is new. The caller is inside the gate.
func (w *Writer) store(kind seal.Kind, plain []byte) (id seal.ChunkID, fresh bool, err error) {
	id = w.cfg.Keys.ID(kind, plain)
	fresh, err = w.storeNamed(chunkName{id, kind}, plain)
	return id, fresh, err
}

func (w *Writer) storeNamed(name chunkName, plain []byte) (fresh bool, err error) {
	if !w.claim(name, len(plain)) {
		return false, nil
	}
	err = w.storeNew(name, plain, w.pack)
	return err == nil, err
}

// claim reports whether a chunk of that size is new, so that the caller has to store it.
func (w *Writer) claim(name chunkName, size int) bool {
	if w.cfg.Known(name.kind, name.id) || !w.seen.claim(name) || w.borrow(name.kind, name.id) {
		w.cfg.Counters.Deduplicated.Add(int64(size))
		return false
	}
	return true
}

// storeNew compresses and packs a chunk that the caller has claimed. Only the end of the commit stops it.
func (w *Writer) storeNew(name chunkName, plain []byte, pack func(seal.Row, []byte) error) error {
	scratch, ok := w.scratch.get(w.done)
	if !ok {
		return w.cause()
	}
	defer w.scratch.put(scratch)
	stored, coding := seal.Compress(scratch, plain)
	return w.storeCoded(seal.Row{ID: name.id, Plain: uint32(len(plain)), Kind: name.kind, Coding: coding}, stored, pack)
}

// storeCoded packs a claimed chunk in its stored form. A failure ends the commit.
func (w *Writer) storeCoded(r seal.Row, stored []byte, pack func(seal.Row, []byte) error) error {
	if err := pack(r, stored); err != nil {
		w.fail(err)
		return w.cause()
	}
	w.count(int(r.Plain), len(stored))
	if r.Kind == seal.KindTree {
		w.cfg.Counters.TreeChunks.Add(1)
	} else {
		w.cfg.Counters.DataChunks.Add(1)
	}
	return nil
}

func (w *Writer) countRead(n int) {
	w.cfg.Counters.Read.Add(int64(n))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Read += int64(n)
}

func (w *Writer) count(plain, stored int) {
	w.cfg.Counters.Stored.Add(int64(stored))
	w.cfg.Stored(stored)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Chunks++
	w.stats.Added += int64(plain)
	w.stats.Stored += int64(stored)
}

// pack puts a stored chunk into the section that it belongs to.
func (w *Writer) pack(r seal.Row, stored []byte) error {
	if r.Kind == seal.KindTree {
		if done, err := w.batch.tree.add(w.cfg.Recipient, r, stored); done || err != nil {
			return err
		}
	}
	return w.addData(r, stored)
}

// Tree stores a tree object, at most 4 MiB, and returns its chunk ID. It may be
// called from many goroutines.
func (w *Writer) Tree(ctx context.Context, object []byte) (seal.ChunkID, error) {
	_, leave, err := w.enterTree(ctx, object)
	if err != nil {
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", err)
	}
	defer leave()
	if !w.gate.enter(w.done) {
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", w.cause())
	}
	defer w.gate.leave()
	id, _, err := w.store(seal.KindTree, object)
	if err != nil {
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", err)
	}
	return id, nil
}

// enterTree is enter for a call that stores a tree object.
func (w *Writer) enterTree(ctx context.Context, object []byte) (_ context.Context, leave func(), err error) {
	if ctx.Err() != nil {
		return nil, nil, context.Cause(ctx)
	}
	if len(object) == 0 || len(object) > seal.MaxChunk {
		return nil, nil, fmt.Errorf("%d bytes, 1 to %d are possible", len(object), seal.MaxChunk)
	}
	return w.enter(ctx, writing)
}
