package object

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
)

// Verify trusts nothing about a segment but its name. It fetches all of it, checks that any k of its shards give the same
// bytes, and checks every chunk of the section that fills its first sealed bytes. It returns the data chunks.
func (r *Reader) Verify(ctx context.Context, segment ident.CID, sealed int64) (map[seal.ChunkID]index.Place, error) {
	t, err := r.locate(segment)
	if err != nil {
		return nil, err
	}
	if t.size() > wholeLimit || sealed < 0 || sealed > t.size() {
		return nil, errFalse
	}
	whole, err := r.Whole(ctx, segment)
	if err == nil {
		err = r.checkParity(t, whole)
	}
	if err != nil {
		return nil, err
	}
	s, err := r.unlock(bytes.NewReader(whole[:sealed]), sealed)
	if err != nil {
		return nil, err
	}
	return r.checkSection(s, index.Place{Segment: segment, Header: uint32(s.HeaderLen()), Sealed: uint64(sealed)})
}

// checkParity codes a segment again, one row at a time. Whole has the capacity of k rows.
func (r *Reader) checkParity(t *target, whole []byte) error {
	coder, err := r.coders.get(t.Descriptor.Code())
	if err != nil {
		return err
	}
	rows, parity := make([][]byte, t.n()), make([]byte, t.row)
	for row := range t.k() {
		rows[row] = slotOf(whole[:t.padded()], row, t.row)
	}
	for row := range t.n() {
		if row >= t.k() {
			rows[row] = parity[:0]
			if err := coder.Rebuild(rows, []int{row}); err != nil {
				return err
			}
		}
		if ident.SumRaw(rows[row]) != t.cid(row) {
			return fmt.Errorf("segment %v: %w", t.segment, ErrIllCoded)
		}
		if row >= t.k() {
			rows[row] = nil
		}
	}
	return nil
}

func (r *Reader) checkSection(s *seal.Section, at index.Place) (map[seal.ChunkID]index.Place, error) {
	rows, err := s.Directory()
	if err != nil {
		return nil, err
	}
	chunks, all := map[seal.ChunkID]index.Place{}, make([]index.Place, 0, len(rows))
	var plain []byte
	for _, at.Row = range rows {
		if plain, err = s.ReadChunk(plain, at.Row); err == nil {
			err = r.cfg.Keys.Check(at.Row.Kind, at.Row.ID, plain)
		}
		if err != nil {
			return nil, err
		}
		if all = append(all, at); at.Row.Kind == seal.KindData {
			chunks[at.Row.ID] = at
		}
	}
	if _, err := indexOf(all).Encode(); err != nil { // rows that no index part can hold would fail every backup
		return nil, err
	}
	return chunks, nil
}

// borrow reports whether a new chunk is in a segment of another lane, and then lists it in the open commit.
func (w *Writer) borrow(kind seal.Kind, id seal.ChunkID) bool {
	if kind != seal.KindData || w.cfg.Borrow == nil {
		return false
	}
	place, ok := w.cfg.Borrow(id)
	if ok {
		w.cfg.Stored(0)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.batch.borrowed = append(w.batch.borrowed, place)
		w.stats.Chunks++
	}
	return ok
}

// indexOf sorts places, and lists them.
func indexOf(places []index.Place) (x seal.Index) {
	slices.SortFunc(places, func(a, b index.Place) int {
		return cmp.Or(a.Segment.Compare(b.Segment), cmp.Compare(a.Row.Offset, b.Row.Offset))
	})
	for i, p := range places {
		if i == 0 || p.Segment != places[i-1].Segment {
			x.Segments = append(x.Segments, seal.IndexSegment{Segment: p.Segment, Header: p.Header, Size: p.Sealed})
		}
		x.Chunks = append(x.Chunks, seal.IndexChunk{Row: p.Row, Segment: uint32(len(x.Segments) - 1)})
	}
	return x
}
