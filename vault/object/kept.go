package object

import (
	"context"
	"errors"
	"io"

	"holdfast/internal/ident"
	"holdfast/seal"
)

// This file holds the rule of what a reader takes from this machine's disk: tree objects and index
// parts, out of segments whose rows are those of the descriptor. File content is taken only from a copy that
// the same reader has fetched: a restore that succeeds shows that the holders have it.

// Kept has copies of segments, sealed as they came. It may lose or damage any of them, and is safe for
// concurrent use.
type Kept interface {
	Has(segment ident.CID) bool
	// Load fills p, and reports whether there was a copy that is long enough.
	Load(segment ident.CID, p []byte) bool
	Save(segment ident.CID, p []byte)
	Drop(segment ident.CID)
	// SaveKey keeps a file key for as long as the copy of its segment, which has that length. Without a copy it
	// does nothing. It must protect the key as well as the reader's identities are protected.
	SaveKey(segment ident.CID, length int64, key seal.FileKey)
	Key(segment ident.CID, length int64) (seal.FileKey, bool)
}

const (
	keptLimit = 16 << 20 // the longest segment that is kept

	// After so many short segments were missed, the directories count as scattered over all related ones.
	scatteredAfter = 4
	relatedLimit   = 64 << 20 // bytes of those that are fetched then
)

var errNotKept = errors.New("the local copy of the segment is missing or damaged")

// isKept reports whether there seems to be a local copy of a segment.
func (r *Reader) isKept(t *target) bool {
	if r.cfg.Kept == nil || t.size() > keptLimit {
		return false
	}
	return r.cacheOf(t).has(entryName{segment: t.segment, local: true}) || r.cfg.Kept.Has(t.segment)
}

// kept is whole for the local copy of a segment.
func (r *Reader) kept(ctx context.Context, t *target) (*entry, func(), error) {
	if !r.isKept(t) {
		return nil, nil, errNotKept
	}
	load := func(_ context.Context, buffer []byte) ([]byte, error) {
		clear(buffer[t.size():])
		if !r.cfg.Kept.Load(t.segment, buffer[:t.size()]) || !t.hasDataRows(buffer) {
			r.cfg.Kept.Drop(t.segment)
			return nil, errNotKept
		}
		return buffer[:t.size()], nil
	}
	return r.cacheOf(t).acquire(ctx, request{entryName: entryName{segment: t.segment, local: true}, size: t.padded(), fetch: load})
}

// hasDataRows reports whether p is the k data rows that the descriptor names.
func (t *target) hasDataRows(p []byte) bool {
	for row := range t.k() {
		if ident.SumRaw(slotOf(p, row, t.row)) != t.cid(row) {
			return false
		}
	}
	return true
}

// save keeps a segment that has come from the holders for its metadata.
func (r *Reader) save(e *entry) {
	if r.cfg.Kept != nil && len(e.sealed) <= keptLimit {
		e.saved.Do(func() {
			if !r.cfg.Kept.Has(e.segment) {
				r.keep(e.segment, e.sealed)
			}
		})
	}
}

func (r *Reader) keep(segment ident.CID, sealed []byte) {
	r.cfg.Kept.Save(segment, sealed)
	r.fetched.Store(segment, true)
}

// hasFetched reports whether this reader has made a segment's local copy.
func (r *Reader) hasFetched(segment ident.CID) bool {
	_, ok := r.fetched.Load(segment)
	return ok
}

// unlockOnce is unlock that keeps the file key with the segment's copy. Unwrapping it costs more than
// all else that is done with a short segment.
func (r *Reader) unlockOnce(t *target, src io.ReaderAt, size int64) (*seal.Section, error) {
	if r.cfg.Kept == nil {
		return r.unlock(src, size)
	}
	if key, ok := r.cfg.Kept.Key(t.segment, t.size()); ok {
		if s, err := seal.OpenSectionWithKey(src, size, key); err == nil {
			return s, nil
		}
	}
	s, err := r.unlock(src, size)
	if err == nil {
		r.cfg.Kept.SaveKey(t.segment, t.size(), s.FileKey())
	}
	return s, err
}

// metaAhead has a short metadata segment fetched and kept, unless it is kept already.
func (r *Reader) metaAhead(t *target) {
	if r.isKept(t) {
		return
	}
	q := r.fromHolders(t.early())
	if fetch := q.fetch; r.cfg.Kept != nil {
		q.saves = true
		q.fetch = func(ctx context.Context, buffer []byte) ([]byte, error) {
			sealed, err := fetch(ctx, buffer)
			if err == nil {
				r.keep(t.segment, sealed)
			}
			return sealed, err
		}
	}
	r.short.enqueue(q)
}

// missed notes that a tree object has to come from the holders. A walk that meets one small commit after
// another would wait a round trip for each, so all related ones are then fetched at once.
func (r *Reader) missed(t *target) {
	if r.cfg.Kept == nil || t.padded() > shortLimit || r.short.has(entryName{segment: t.segment}) || r.misses.Add(1) != scatteredAfter {
		return
	}
	left := int64(relatedLimit)
	for _, segment := range r.cfg.Related {
		if t, err := r.locate(segment); err == nil && t.padded() <= min(shortLimit, left) {
			left -= t.padded()
			r.metaAhead(t)
		}
	}
}
