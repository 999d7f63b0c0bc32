package object

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/p2p/shardrpc"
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

// ReadUnproven fills dst with what the holder of one row sends from off on. The caller verifies the bytes. It fails at once for a
// holder that is passed over, and asks no other. It calls late at most once, from another goroutine, when the holder is late.
func (r *Reader) ReadUnproven(ctx context.Context, segment ident.CID, row int, off int64, dst []byte, late func()) error {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	t, err := r.locate(segment)
	if err != nil {
		return err
	}
	if row < 0 || row >= t.n() || t.node(row).IsZero() || r.avoids(t, row) {
		return fmt.Errorf("segment %v: shard %d: %w", segment, row, ErrOutOfReach)
	}
	if _, caught := r.caught.Load(t.node(row)); !caught {
		ctx = shardrpc.Unproven(ctx)
	}
	isLate := sync.OnceFunc(func() {
		r.health.failed(t.node(row)) // until it answers
		late()
	})
	ctx, meter := pace.StartDownload(ctx, int64(len(dst)))
	defer r.rangePace.Watch(meter, pace.Late{Cost: int64(t.k()), Replace: isLate, Outpaced: r.isOutpaced(t, row, meter)})()
	defer r.whenHung(t, row, int64(len(dst)), isLate)()
	return r.fetchPiece(ctx, t, piece{row, off, dst[:len(dst):len(dst)]})
}

// Confirm compares what ReadUnproven has given with verified bytes. A holder whose bytes differ is reported as a
// fault, even if it answers correctly when it must prove them. This reader demands proofs of it from then on.
func (r *Reader) Confirm(ctx context.Context, segment ident.CID, row int, off int64, got []byte) {
	right := make([]byte, len(got))
	t, err := r.locate(segment)
	if err != nil || r.ReadRow(ctx, segment, row, off, right) != nil || bytes.Equal(got, right) {
		return
	}
	r.caught.Store(t.node(row), true)
	r.fault(t.node(row), t.ref(row), fmt.Errorf("%w: a range without a proof", shardrpc.ErrLied))
}

// Relocate has a segment's holders looked up again at the next read.
func (r *Reader) Relocate(segment ident.CID) { r.targets.forget(segment) }
