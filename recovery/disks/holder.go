package disks

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
	"holdfast/vault/object"
)

// Attach makes a reader take its rows from the shelf.
func (sh *Shelf) Attach(cfg object.ReaderConfig) object.ReaderConfig {
	cfg.Locate = sh.Locate
	cfg.Holder = func(ident.PublicKey) shardrpc.Holder { return holder{shelf: sh} }
	cfg.Guesses = true
	cfg.Hedge = time.Hour                         // a second read does not make a slow disk faster
	cfg.Random = func(n int) int { return n - 1 } // no decoding for exercise
	return cfg
}

// holder gives the rows of all volumes. A reader calls only Get and Range.
type holder struct {
	shardrpc.Holder
	shelf *Shelf
}

func (h holder) Get(ctx context.Context, ref shardrpc.Ref, _ ident.CID, size int64, dst []byte) ([]byte, error) {
	dst = slices.Grow(dst[:0], int(size))[:size]
	return dst, h.fromAny(ctx, ref, func(f *shardFile) bool { return f.readWhole(dst) })
}

// Range gives verified bytes. Where the reader takes damaged shards it gives the best reading of all
// files together, which may be unverified: see mend.
func (h holder) Range(ctx context.Context, ref shardrpc.Ref, _ ident.CID, _, off, n int64, dst []byte) ([]byte, error) {
	dst = slices.Grow(dst[:0], int(n))[:n]
	// SPEC: If a range fails, the segment is downloaded whole, and is repaired like any other.
	if d, isDistant := h.shelf.distant(ref.Segment); isDistant && h.shelf.set.cfg.Distant.ReadRange(ref.Segment, d, ref.Index, off, dst) {
		return dst, nil
	}
	err := h.fromAny(ctx, ref, func(f *shardFile) bool { return f.readRange(off, dst) })
	if err == nil || !shardrpc.TakesDamaged(ctx) {
		return dst, err
	}
	seg, err := h.shelf.segment(ref.Segment)
	if err != nil {
		return nil, err
	}
	// The reader's patience is for a silent node. Mending may take longer and always ends.
	for at := off; at < off+n; {
		if err := ctx.Err(); err == context.Canceled {
			return nil, err
		}
		values := seg.group(ref.Index, at/store.GroupSize)
		if err := h.shelf.stopped(); err != nil {
			return nil, err // the search has not ended, so its result says nothing
		}
		if values = seg.withoutGaps(values, ref.Index, at, off+n); len(values) == 0 {
			return nil, shardrpc.ErrCorrupt
		}
		group := values[object.Guess(ctx, ref.Index, at/store.GroupSize, len(values))]
		at += int64(copy(dst[at-off:], group[at%store.GroupSize:]))
	}
	return dst, nil
}

// fromAny tries the files of a row until one can be read.
func (h holder) fromAny(ctx context.Context, ref shardrpc.Ref, read func(*shardFile) bool) error {
	seg, err := h.shelf.segment(ref.Segment)
	if err != nil {
		return err
	}
	if err := ctx.Err(); err == context.Canceled {
		return err
	}
	if !slices.ContainsFunc(seg.rows[ref.Index], read) {
		return shardrpc.ErrCorrupt
	}
	return nil
}
