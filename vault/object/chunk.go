package object

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"holdfast/seal"
	"holdfast/vault/index"
)

// wanted is a chunk that is to be read.
type wanted struct {
	kind   seal.Kind
	id     seal.ChunkID
	places []index.Place
	local  int64 // bytes that its caller wants of the first place's segment

	frame *[]byte // see readFramed; nil if none is wanted
}

// resolve looks up the places of a chunk.
func (r *Reader) resolve(kind seal.Kind, id seal.ChunkID) (wanted, error) {
	if places := r.lookedUp.take(kind, id); places != nil {
		return wanted{kind: kind, id: id, places: places}, nil
	}
	places, err := r.cfg.Places(kind, id)
	if err != nil {
		return wanted{}, fmt.Errorf("read chunk %v: %w", id, err)
	}
	if len(places) == 0 {
		return wanted{}, fmt.Errorf("read chunk %v: %w", id, lostOnlyIfAll(ErrUnknownChunk, r.unlisted()))
	}
	return wanted{kind: kind, id: id, places: places}, nil
}

// read returns a chunk's plaintext, checked against its ID, in dst's memory if
// there is enough. One place after another is tried.
func (r *Reader) read(ctx context.Context, w wanted, dst []byte) ([]byte, error) {
	var reasons []error
	for i := 0; i < len(w.places) || r.findMore(&w); i++ {
		p := w.places[i]
		plain, err := r.readFramed(ctx, w, p, dst)
		if err == nil {
			err = r.cfg.Keys.Check(w.kind, w.id, plain)
		}
		if w.kind == seal.KindData {
			r.plan.read(p.Segment, int64(p.Row.Stored))
		}
		if err == nil {
			r.cfg.Counters.Restored.Add(int64(len(plain)))
			r.cfg.Spool.Passed(len(plain))
			return plain, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if isFalse(err) {
			r.cfg.FalsePlace(p, err)
		}
		reasons = append(reasons, fmt.Errorf("in segment %v of %v: %w", p.Segment, p.Lane, err))
	}
	if err := r.unlisted(); errors.Is(err, ErrOutOfReach) {
		reasons = append(reasons, err)
	}
	return nil, &ShortageError{Verdict: ErrUnreadable, Where: fmt.Sprint("chunk ", w.id), Causes: []error{lostOnlyIfAll(reasons...)}}
}

func (r *Reader) unlisted() error {
	if r.cfg.Unlisted == nil {
		return nil
	}
	return r.cfg.Unlisted()
}

// lostOnlyIfAll joins the failures of all ways to a chunk. While one of them may come back, the
// result is not ErrLost.
func lostOnlyIfAll(reasons ...error) error {
	all := errors.Join(reasons...)
	if errors.Is(all, ErrLost) && errors.Is(all, ErrOutOfReach) {
		var s summary
		s.add(all)
		return errors.Join(ErrOutOfReach, errors.New(s.causes()))
	}
	return all
}

// findMore adds places to those that have all failed. It looks once more when there is no rest:
// another reader may have found the last of it since Places was asked.
func (r *Reader) findMore(w *wanted) bool {
	for more := r.cfg.Rest != nil; more; {
		more = r.cfg.Rest()
		places, err := r.cfg.Places(w.kind, w.id)
		if err != nil {
			return false
		}
		places = slices.DeleteFunc(places, func(p index.Place) bool { return slices.Contains(w.places, p) })
		if len(places) > 0 {
			w.places = append(slices.Clip(w.places), places...)
			return true
		}
	}
	return false
}

// isFalse reports whether a place has failed although its segment could be had.
func isFalse(err error) bool {
	for _, e := range []error{seal.ErrChunk, seal.ErrSealed, seal.ErrMalformed, seal.ErrVersion, errNotAtHand, errFalse, ErrIllCoded} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// errFalse says that a place cannot be.
var errFalse = errors.New("no such place in the segment")

// readPlace reads a chunk from one place: out of the whole segment, or by ranges.
// Ranges also where the whole cannot be had: a row that is still there may suffice.
// The whole also where ranges lead to nonsense: it tells whether the segment is
// ill-coded.
func (r *Reader) readPlace(ctx context.Context, w wanted, p index.Place, dst []byte) ([]byte, error) {
	if plain, ok := r.cfg.Spool.Read(ctx, p.Segment, p.Row, dst); ok {
		return plain, nil
	}
	t, err := r.locate(p.Segment)
	if err != nil {
		return nil, err
	}
	if p.Sealed > t.Descriptor.Size {
		return nil, errFalse
	}
	if w.kind == seal.KindTree || r.hasFetched(p.Segment) {
		if e, release, err := r.kept(ctx, t); err == nil {
			defer release()
			return r.readEntry(e, t, p, dst)
		}
		r.missed(t)
	}
	if !r.cacheOf(t).has(entryName{segment: p.Segment}) && !r.mayFetchWhole(t, int64(p.Row.Stored), w.local) {
		plain, err := r.readByRange(ctx, t, p, dst)
		if err == nil || ctx.Err() != nil || !isFalse(err) || t.size() > wholeLimit {
			return plain, err
		}
		return r.readFromWhole(ctx, w.kind, t, p, dst)
	}
	plain, err := r.readFromWhole(ctx, w.kind, t, p, dst)
	if err == nil || ctx.Err() != nil || !errors.Is(err, ErrOutOfReach) && !errors.Is(err, ErrLost) {
		return plain, err
	}
	r.targets.forget(p.Segment)
	r.plan.rangesOnly(p.Segment)
	if plain, rangeErr := r.readByRange(ctx, t, p, dst); rangeErr == nil {
		return plain, nil
	}
	return nil, err
}

func (r *Reader) readFromWhole(ctx context.Context, kind seal.Kind, t *target, p index.Place, dst []byte) ([]byte, error) {
	e, release, err := r.whole(ctx, t)
	if err != nil {
		return nil, err
	}
	defer release()
	if kind == seal.KindTree {
		r.save(e)
	}
	return r.readEntry(e, t, p, dst)
}

func (r *Reader) readEntry(e *entry, t *target, p index.Place, dst []byte) ([]byte, error) {
	s, err := e.open(int64(p.Sealed), func(src io.ReaderAt, size int64) (*seal.Section, error) { return r.open(t, src, size) })
	if err != nil {
		return nil, err
	}
	plain, err := s.ReadChunk(dst, p.Row)
	if err == nil {
		r.cacheOf(t).serve(e, int64(p.Row.Stored))
	}
	return plain, err
}

// readByRange fetches nothing but the pieces of the age file that hold the chunk,
// and, for the first chunk of a section, at the same time its two ends.
func (r *Reader) readByRange(ctx context.Context, t *target, p index.Place, dst []byte) ([]byte, error) {
	size := int64(p.Sealed)
	lo, hi := seal.CipherRange(int(p.Header), int64(p.Row.Offset), int64(p.Row.Stored))
	hi = min(hi, size)
	if lo >= hi || hi-lo > 2*seal.MaxChunk {
		return nil, errFalse
	}
	if r.isCheapRange(t, lo, hi-lo) {
		return r.readCheapRange(ctx, t, p, span{lo, hi}, dst)
	}
	r.plan.pay(p.Segment, hi-lo)
	body := extent{lo, make([]byte, hi-lo)}
	if r.cfg.Guesses {
		var plain []byte
		err := r.guessing(ctx, func(ctx context.Context) (err error) {
			plain, err = r.readWithoutEnd(ctx, t, p, body, dst)
			return err
		})
		return plain, err
	}
	return r.openRange(ctx, t, t, p, body, dst)
}

// openRange fills body from one target, and reads the chunk out of it. The ends of the section come from t.
func (r *Reader) openRange(ctx context.Context, t, from *target, p index.Place, body extent, dst []byte) ([]byte, error) {
	size := int64(p.Sealed)
	fetched := make(chan error, 1)
	fetching, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() { fetched <- r.readRange(fetching, from, body.off, body.p) }()
	key, e, err := r.ends(ctx, t, sectionName{p.Segment, size})
	if err != nil {
		cancel()
	}
	if fetchErr := <-fetched; err == nil {
		err = fetchErr
	}
	if err != nil {
		return nil, err
	}
	s, err := seal.OpenSectionWithKey(extents{size, []extent{body, e.head, e.tail}}, size, key)
	if err != nil {
		return nil, err
	}
	return s.ReadChunk(dst, p.Row)
}

// Tree returns a tree object. The bytes are the caller's.
func (r *Reader) Tree(ctx context.Context, id seal.ChunkID) ([]byte, error) {
	ctx, leave, err := r.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	w, err := r.resolve(seal.KindTree, id)
	if err != nil {
		return nil, err
	}
	plain, err := r.read(ctx, w, nil)
	if err != nil {
		return nil, orCause(ctx, err)
	}
	return plain, nil
}
