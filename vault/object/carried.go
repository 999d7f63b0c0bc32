package object

import (
	"bytes"
	"context"
	"fmt"

	"holdfast/chunker"
	"holdfast/seal"
	"holdfast/vault/index"
)

// This file holds the short ways for chunks that go from a Reader to a Writer, as in a copy or a rewrite.

// FramedChunk is Chunks for one row. If the chunk is short and compressed, f also gets the zstd frame from which the
// verified plaintext was decoded. Otherwise frame is nil.
func (r *Reader) FramedChunk(ctx context.Context, row []byte, f func(plain, frame []byte) error) error {
	if len(row) != rowSize {
		return fmt.Errorf("read chunk: %w: %d bytes", ErrRows, len(row))
	}
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return fmt.Errorf("read chunk: %w", err)
	}
	defer leave()
	defer r.spoolFor(ctx, row)()
	var frame []byte
	return r.oneChunk(ctx, row, &frame, func(_ int, plain []byte) error { return f(plain, frame) })
}

// readFramed is readPlace that also sets the frame, if one is wanted.
func (r *Reader) readFramed(ctx context.Context, w wanted, p index.Place, dst []byte) ([]byte, error) {
	if w.frame == nil {
		return r.readPlace(ctx, w, p, dst)
	}
	*w.frame = nil // an earlier place may have failed
	if p.Row.Coding != seal.Zstd || !isShortFrame(int(p.Row.Stored), int(p.Row.Plain)) {
		return r.readPlace(ctx, w, p, dst)
	}
	undecoded := p
	undecoded.Row.Coding = seal.Plain
	undecoded.Row.Plain = p.Row.Stored
	frame, err := r.readPlace(ctx, w, undecoded, nil)
	if err != nil {
		return nil, err
	}
	*w.frame = frame
	return seal.Expand(dst, frame, seal.Zstd, int(p.Row.Plain))
}

// isShortFrame takes the lengths of a frame and of its plaintext. It reports whether the frame is worth keeping, and
// whether any chunker leaves a file of that length in one piece.
func isShortFrame(frame, plain int) bool {
	return frame > 0 && frame < plain && plain < chunker.MinSize
}

// FramedFile is File for a file whose whole content comes from one call of Reader.FramedChunk. It stores the frame,
// and does not compress the file again.
func (w *Writer) FramedFile(ctx context.Context, plain, frame []byte) (Content, error) {
	if !isShortFrame(len(frame), len(plain)) {
		return w.File(ctx, bytes.NewReader(plain))
	}
	ctx, leave, err := w.enter(ctx, writing)
	if err != nil {
		return Content{}, fmt.Errorf("store file: %w", err)
	}
	defer leave()
	if !w.gate.enter(ctx.Done()) {
		return Content{}, fmt.Errorf("store file: %w", context.Cause(ctx))
	}
	defer w.gate.leave()
	w.countRead(len(plain))
	name := chunkName{w.cfg.Keys.ID(seal.KindData, plain), seal.KindData}
	f := newFile()
	copy(f.add(len(plain)), name.id[:])
	if w.claim(name, len(plain)) {
		row := seal.Row{ID: name.id, Plain: uint32(len(plain)), Kind: name.kind, Coding: seal.Zstd}
		if err := w.storeCoded(row, frame, w.pack); err != nil {
			return Content{}, fmt.Errorf("store file: %w", err)
		}
		f.fresh.Add(int64(len(plain)))
	}
	return f.content(), nil
}

// TreeBeside is Tree for a caller that works in one goroutine. It returns as soon as the object is named. Flush and
// Checkpoint wait for the rest, and a failure there ends the commit.
func (w *Writer) TreeBeside(ctx context.Context, object []byte) (seal.ChunkID, error) {
	ctx, leave, err := w.enterTree(ctx, object)
	if err != nil {
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", err)
	}
	defer leave()
	name := chunkName{w.cfg.Keys.ID(seal.KindTree, object), seal.KindTree}
	store := func(plain []byte) error {
		_, err := w.storeNamed(name, plain)
		return err
	}
	if err := w.beside(ctx, object, store, func(error) {}); err != nil { // an error of store is the commit's own
		return seal.ChunkID{}, fmt.Errorf("store tree object: %w", err)
	}
	return name.id, nil
}
