package object

import (
	"bytes"
	"context"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/store"
)

// This file reads a metadata segment whose trailer is lost.

// ageLine begins each part.
const ageLine = "age-encryption.org/v1\n"

// FindParts searches the readable groups of a metadata segment for the sizes of A and B, which are 0 if
// not found. A wrong size is harmless: the part does not open with it.
func (r *Reader) FindParts(ctx context.Context, meta ident.CID) (p Parts) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return p
	}
	defer leave()
	t, err := r.locate(meta)
	if err != nil {
		return p
	}
	const overlap = int64(len(ageLine) - 1)
	buf := make([]byte, overlap+store.GroupSize)
	for off := int64(0); off < min(t.size(), wholeLimit) && p.B == 0 && ctx.Err() == nil; {
		n := min(store.GroupSize, t.row-off%t.row, t.size()-off)
		window := buf[:overlap+n]
		_ = r.readStart(ctx, t, off, window[overlap:]) // zeros hold no line
		p.noteStarts(window, off-overlap)
		copy(buf, window[n:])
		off += n
	}
	return p
}

// noteStarts takes the segment's bytes from off on.
func (p *Parts) noteStarts(window []byte, off int64) {
	for from := 0; p.B == 0; from++ {
		next := bytes.Index(window[from:], []byte(ageLine))
		if next < 0 {
			return
		}
		if from += next; p.A == 0 {
			p.A = off + int64(from)
		} else {
			p.B = off + int64(from) - p.A
		}
	}
}

// IndexAt is Index with the result of FindParts.
func (r *Reader) IndexAt(ctx context.Context, meta ident.CID, p Parts) (seal.Index, error) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return seal.Index{}, err
	}
	defer leave()
	t, err := r.locate(meta)
	if err != nil {
		return seal.Index{}, err
	}
	var x seal.Index
	err = r.byRanges(ctx, t, func(read readAt) (err error) {
		x, err = r.indexIn(read, p)
		return err
	})
	return x, err
}
