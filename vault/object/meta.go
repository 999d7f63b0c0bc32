package object

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// Parts tells where the parts of a metadata segment are (docs/spec/format.md, section 4):
// A begins at 0, and B and C follow.
type Parts struct{ A, B, C int64 }

// Parts reads the trailer of a metadata segment.
func (r *Reader) Parts(ctx context.Context, meta ident.CID) (Parts, error) {
	var p Parts
	err := r.withMeta(ctx, meta, func(_ readAt, parts Parts) error {
		p = parts
		return nil
	})
	return p, err
}

// Index reads part B of a metadata segment, with whichever identity opens it: the
// vault's, or the lane's index identity.
func (r *Reader) Index(ctx context.Context, meta ident.CID) (seal.Index, error) {
	var x seal.Index
	err := r.withMeta(ctx, meta, func(read readAt, p Parts) (err error) {
		x, err = r.indexIn(read, p)
		return err
	})
	if err != nil {
		return seal.Index{}, fmt.Errorf("read index: %w", err)
	}
	return x, nil
}

func (r *Reader) indexIn(read readAt, p Parts) (seal.Index, error) {
	sealed := make([]byte, p.B)
	if err := read(p.A, sealed); err != nil {
		return seal.Index{}, err
	}
	plain, err := r.openBytes(sealed)
	if err != nil {
		return seal.Index{}, err
	}
	return seal.ParseIndex(plain)
}

// Snapshot reads part C of a metadata segment: the sealed snapshot, as it is.
func (r *Reader) Snapshot(ctx context.Context, meta ident.CID) ([]byte, error) {
	var sealed []byte
	err := r.withMeta(ctx, meta, func(read readAt, p Parts) error {
		sealed = make([]byte, p.C)
		err := read(p.A+p.B, sealed)
		if err == nil && r.cfg.Guesses {
			_, err = r.openBytes(sealed)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read snapshot: %w", err)
	}
	return sealed, nil
}

// Directory reads the rows of the section that a segment begins with; size is the
// segment's, or that of part A.
func (r *Reader) Directory(ctx context.Context, segment ident.CID, size int64) ([]seal.Row, error) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return nil, fmt.Errorf("read directory: %w", err)
	}
	defer leave()
	t, err := r.locate(segment)
	if err != nil {
		return nil, fmt.Errorf("read directory: %w", err)
	}
	if size < 0 || size > t.size() {
		return nil, fmt.Errorf("read directory: %w", errFalse)
	}
	var rows []seal.Row
	err = r.guessing(ctx, func(ctx context.Context) error {
		s, err := r.open(t, &remote{ctx: ctx, r: r, t: t}, size)
		if err == nil {
			rows, err = s.Directory()
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read directory: %w", orCause(ctx, err))
	}
	return rows, nil
}

// readAt fills p with a segment's bytes from a place on.
type readAt func(off int64, p []byte) error

func inMemory(sealed []byte) readAt {
	return func(off int64, p []byte) error {
		copy(p, sealed[off:])
		return nil
	}
}

// withMeta calls f with a metadata segment's parts. A small one is fetched whole: whoever
// reads its index part reads its tree objects next.
func (r *Reader) withMeta(ctx context.Context, meta ident.CID, f func(readAt, Parts) error) error {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return err
	}
	defer leave()
	t, err := r.locate(meta)
	if err != nil {
		return err
	}
	if t.size() < seal.TrailerSize {
		return fmt.Errorf("segment %v: %w", meta, seal.ErrMalformed)
	}
	e, release, err := r.kept(ctx, t)
	if err != nil && t.size() <= smallSegment && !t.ByRanges {
		if e, release, err = r.whole(ctx, t); err == nil {
			r.save(e)
		}
	}
	if err == nil {
		defer release()
		return orCause(ctx, withParts(t, inMemory(e.sealed), f))
	}
	if tail := r.tails.take(ctx, meta); tail != nil {
		return orCause(ctx, withParts(t, r.rangesBefore(ctx, t, tail), f))
	}
	return orCause(ctx, r.byRanges(ctx, t, func(read readAt) error { return withParts(t, read, f) }))
}

// byRanges lets f read a segment where it lies. It may call f again, as guessing does.
func (r *Reader) byRanges(ctx context.Context, t *target, f func(readAt) error) error {
	return r.guessing(ctx, func(ctx context.Context) error {
		return f(func(off int64, p []byte) error { return r.readRange(ctx, t, off, p) })
	})
}

func withParts(t *target, read readAt, f func(readAt, Parts) error) (err error) {
	trailer := make([]byte, seal.TrailerSize)
	if err := read(t.size()-seal.TrailerSize, trailer); err != nil {
		return err
	}
	var p Parts
	if p.A, p.B, p.C, err = seal.ParseTrailer(trailer, t.size()); err != nil {
		return fmt.Errorf("segment %v: %w", t.segment, err)
	}
	return f(read, p)
}

func (r *Reader) openBytes(sealed []byte) ([]byte, error) {
	err := seal.ErrSealed
	for _, id := range r.cfg.Identities {
		var plain []byte
		if plain, err = seal.OpenBytes(sealed, len(sealed), id); err == nil || !errors.Is(err, seal.ErrSealed) {
			return plain, err
		}
	}
	return nil, err
}

// remote reads a sealed file where it lies, a range at a time. It belongs to one
// call.
type remote struct {
	ctx context.Context
	r   *Reader
	t   *target
}

// ReadAt implements io.ReaderAt, for ranges inside of the segment.
func (m *remote) ReadAt(p []byte, off int64) (int, error) {
	n := min(int64(len(p)), m.t.size()-off)
	if n <= 0 {
		return 0, errNotAtHand
	}
	if err := m.r.readRange(m.ctx, m.t, off, p[:n]); err != nil {
		return 0, err
	}
	if n < int64(len(p)) {
		return int(n), errNotAtHand
	}
	return len(p), nil
}
