package ipfs

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ipfs/go-cid"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/ipfs/dag"
)

const (
	batchBytes = 16 << 20
	// renewAfter is the age from which a block that is offered again gets a new time, which keeps Collect from it.
	renewAfter = MinKeep / 2
)

// writer stores verified blocks in batches, one while the next is gathered. Its user must call wait at the end.
type writer struct {
	store   table.Store
	again   bool // blocks that the table has are stored too
	batch   []dag.Block
	size    int64
	storing chan error // nil if no batch is being stored
	err     error
	added   Size // valid after wait
}

// Size counts blocks.
type Size struct{ Blocks, Bytes int64 }

func (s *Size) add(b dag.Block) { s.Blocks, s.Bytes = s.Blocks+1, s.Bytes+b.Size }

func (w *writer) add(ctx context.Context, b dag.Block) error {
	if !dag.Inline(b.CID) {
		w.batch, w.size = append(w.batch, b), w.size+b.Size
	}
	if len(w.batch) < batchRows && w.size < batchBytes {
		return nil
	}
	return w.start(ctx)
}

func (w *writer) start(ctx context.Context) error {
	if err := w.wait(); err != nil || len(w.batch) == 0 {
		return err
	}
	batch, done := w.batch, make(chan error, 1)
	w.batch, w.size, w.storing = nil, 0, done
	go func() { done <- w.put(ctx, batch) }()
	return nil
}

// wait returns the first error of any batch.
func (w *writer) wait() error {
	if w.storing != nil {
		if err := <-w.storing; err != nil {
			w.err = fmt.Errorf("store blocks: %w", err)
		}
		w.storing = nil
	}
	return w.err
}

// flush returns when all blocks are durable.
func (w *writer) flush(ctx context.Context) error {
	if err := w.start(ctx); err != nil {
		return err
	}
	return w.wait()
}

func (w *writer) put(ctx context.Context, batch []dag.Block) error {
	batch, err := w.absent(ctx, batch)
	if err != nil || len(batch) == 0 {
		return err
	}
	upload := w.store.NewUpload()
	defer upload.Close()
	rows := make([]*bucket.Object, len(batch))
	for i, b := range batch {
		rows[i] = rowOf(b)
		w.added.add(b)
		for plain := range slices.Chunk(b.Data, table.ChunkSize) {
			if err := upload.Add(ctx, plain); err != nil {
				return err
			}
		}
	}
	return update(ctx, w.store, func(e editor) error {
		chunks := e.tx.Chunks(upload)
		for _, o := range rows {
			n := (o.Size + table.ChunkSize - 1) / table.ChunkSize
			o.Chunks, chunks = chunks[:n:n], chunks[n:]
			if err := e.Put(o, bucket.Condition{}); err != nil {
				return err
			}
		}
		return nil
	})
}

func rowOf(b dag.Block) *bucket.Object {
	note := ""
	if links, err := b.Links(); err == nil && len(links) == 0 && b.CID.Type() != cid.Raw {
		note = leafNote(b.CID)
	}
	o := noted(blockKey(b.CID), note)
	o.Size = b.Size
	return o
}

// absent returns the blocks that are not stored yet, once each, and renews the old ones among the others.
func (w *writer) absent(ctx context.Context, batch []dag.Block) ([]dag.Block, error) {
	seen, old := dag.Set{}, []dag.Block(nil)
	batch = slices.DeleteFunc(batch, func(b dag.Block) bool { return !seen.Add(string(b.CID.Hash())) })
	if w.again {
		return batch, nil
	}
	err := view(ctx, w.store, func(b *bucket.Bucket) error {
		var absent []dag.Block
		for _, block := range batch {
			if o, err := findBlock(b, block.CID); err != nil {
				return err
			} else if o == nil {
				absent = append(absent, block)
			} else if time.Since(o.Modified) > renewAfter {
				old = append(old, block)
			}
		}
		batch = absent
		return nil
	})
	if err != nil || len(old) == 0 {
		return batch, err
	}
	err = update(ctx, w.store, func(e editor) error {
		for _, block := range old {
			o, err := findBlock(e.Bucket, block.CID)
			if o != nil {
				err = e.Put(o, bucket.Condition{})
			} else {
				batch = append(batch, block)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return batch, err
}
