package object

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
)

// ReadRow fills dst with the verified bytes of one row of a segment, from off on. It knows nothing of what the
// segment holds. Other rows give the bytes if the row's holder fails or is late.
func (r *Reader) ReadRow(ctx context.Context, segment ident.CID, row int, off int64, dst []byte) error {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	t, err := r.locate(segment)
	if err != nil {
		return err
	}
	if row < 0 || row >= t.n() || off < 0 || off > t.row-int64(len(dst)) {
		return fmt.Errorf("segment %v: row %d has no %d bytes at %d", segment, row, len(dst), off)
	}
	read := r.readPiece
	if row >= t.k() { // a search gives only data rows
		read = r.pieceFromHolders
	}
	for len(dst) > 0 {
		n := min(len(dst), maxPiece)
		if err := read(ctx, t, piece{row, off, dst[:n:n]}); err != nil {
			return orCause(ctx, err)
		}
		dst, off = dst[n:], off+int64(n)
	}
	return nil
}

// Relocate has a segment's holders looked up again at the next read.
func (r *Reader) Relocate(segment ident.CID) { r.targets.forget(segment) }
