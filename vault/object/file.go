package object

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"holdfast/chunker"
	"holdfast/internal/system/priority"
	"holdfast/seal"
)

// rowSize is the length of a row of a file's content: chunk ID, plaintext length
// u32 (docs/spec/format.md, section 5).
const rowSize = 36

// Content is a stored file's data.
type Content struct {
	Rows []byte // 36 bytes for each chunk, in the order of the data
	Size int64
	New  int64 // plaintext bytes of chunks that were not stored before
}

// File stores the data of a stream. It may be called from many goroutines; a few
// streams are cut at once, the others wait. An error of the reader leaves the
// commit as it was; what was stored of the stream stays in it, unused. The chunks
// are safe only when Finish has returned.
func (w *Writer) File(ctx context.Context, r io.Reader) (Content, error) {
	return w.file(ctx, r, nil)
}

func (w *Writer) file(ctx context.Context, r io.Reader, s *Splitter) (Content, error) {
	ctx, leave, err := w.enter(ctx, writing)
	if err != nil {
		return Content{}, fmt.Errorf("store file: %w", err)
	}
	defer leave()
	c, err := w.cutters.get(ctx)
	if err != nil {
		return Content{}, fmt.Errorf("store file: %w", err)
	}
	defer w.cutters.put(c)
	c.Reset(stoppable{ctx, r})
	f := newFile()
	err = w.cut(ctx, c, f, s)
	f.settle(nil)
	if err == nil {
		err = f.wait(ctx)
	}
	if err != nil {
		return Content{}, fmt.Errorf("store file: %w", orCause(ctx, err))
	}
	return f.content(), nil
}

// cut stores chunk after chunk.
func (w *Writer) cut(ctx context.Context, c *chunker.Chunker, f *file, s *Splitter) error {
	var d *database
	for {
		p, err := c.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read: %w", err)
		}
		w.countRead(len(p))
		if f.size == 0 {
			d = w.databaseOf(p, s)
		}
		if d != nil {
			err = w.storeOfDatabase(ctx, d, f, p)
		} else {
			err = w.storeWhole(ctx, f, p)
		}
		if err != nil {
			return err
		}
	}
}

// storeWhole stores the last chunk of a short file right here, from the cutter's own memory. Others are copied, and
// stored while the cutter goes on.
func (w *Writer) storeWhole(ctx context.Context, f *file, p []byte) error {
	row := f.add(len(p))
	if len(p) >= chunker.MinSize {
		return w.storeBeside(ctx, f, row, p)
	}
	if !w.gate.enter(ctx.Done()) {
		return context.Cause(ctx)
	}
	defer w.gate.leave()
	return w.storeRow(f, row, p)
}

// storeBeside stores a copy of a chunk in another goroutine.
func (w *Writer) storeBeside(ctx context.Context, f *file, row []byte, p []byte) error {
	f.pending.Add(1)
	err := w.beside(ctx, p, func(plain []byte) error { return w.storeRow(f, row, plain) }, f.settle)
	if err != nil {
		f.settle(err)
	}
	return err
}

// beside has another goroutine call store with a copy of p, inside the gate, and then done with the result.
// After an error neither is called.
func (w *Writer) beside(ctx context.Context, p []byte, store func([]byte) error, done func(error)) error {
	buf, ok := w.chunks.get(ctx.Done())
	if !ok {
		return context.Cause(ctx)
	}
	if !w.gate.enter(ctx.Done()) {
		w.chunks.put(buf)
		return context.Cause(ctx)
	}
	n := copy(buf, p)
	if !w.spawn(func() {
		priority.Lower(ctx)
		err := store(buf[:n])
		w.gate.leave()
		w.chunks.put(buf)
		done(err)
	}) {
		w.gate.leave()
		w.chunks.put(buf)
		return ErrAborted
	}
	return nil
}

func (w *Writer) storeRow(f *file, row []byte, plain []byte) error {
	id, fresh, err := w.store(seal.KindData, plain)
	if err != nil {
		return err
	}
	copy(row, id[:])
	if fresh {
		f.fresh.Add(int64(len(plain)))
	}
	return nil
}

// file gathers the rows of one stream while its chunks are stored in any order.
type file struct {
	blocks  [][]byte // rows; a block never moves
	size    int64
	fresh   atomic.Int64
	pending atomic.Int64 // chunks under way, and one for the cutter
	settled chan struct{}

	mu  sync.Mutex
	err error
}

const blockRows = 128

func newFile() *file {
	f := &file{settled: make(chan struct{})}
	f.pending.Store(1)
	return f
}

// add makes the row of the next chunk; its ID is still to be filled in.
func (f *file) add(n int) []byte {
	last := len(f.blocks) - 1
	if last < 0 || len(f.blocks[last]) == cap(f.blocks[last]) {
		rows := 1 // most files have one chunk
		if last >= 0 {
			rows = blockRows
		}
		f.blocks = append(f.blocks, make([]byte, 0, rows*rowSize))
		last++
	}
	b := f.blocks[last]
	b = b[:len(b)+rowSize]
	f.blocks[last] = b
	row := b[len(b)-rowSize:]
	binary.LittleEndian.PutUint32(row[rowSize-4:], uint32(n))
	f.size += int64(n)
	return row[:rowSize-4]
}

// settle says that a chunk, or the cutter, is through.
func (f *file) settle(err error) {
	if err != nil {
		f.mu.Lock()
		f.err = errors.Join(f.err, err)
		f.mu.Unlock()
	}
	if f.pending.Add(-1) == 0 {
		close(f.settled)
	}
}

func (f *file) wait(ctx context.Context) error {
	select {
	case <-f.settled:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

func (f *file) content() Content {
	c := Content{Size: f.size, New: f.fresh.Load()}
	if len(f.blocks) == 1 {
		c.Rows = f.blocks[0]
		return c
	}
	for _, b := range f.blocks {
		c.Rows = append(c.Rows, b...)
	}
	return c
}
