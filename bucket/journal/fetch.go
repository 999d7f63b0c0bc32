package journal

import (
	"cmp"
	"context"
	"io"
	"slices"

	"holdfast/erasure"
	"holdfast/internal/fan"
)

const (
	joinedGap     = 8 << 10 // ranges of a row that lie this close go in one request
	maxExtent     = 8 << 20
	extentsAtOnce = 16
)

// Span is a range of a record's sealed section.
type Span struct {
	Record, Sealed uint32 // the record's offset in the rows, and the section's length
	From, To       int64
}

// extent is a range of a data row.
type extent struct {
	row      int
	from, to int64
	data     []byte
}

// parts calls f for each part of a span that lies in one row, with its distance from the span's start.
func (s Span) parts(code erasure.Code, f func(e extent, skip int64)) {
	size, start := code.RowSize(int64(s.Sealed)), int64(s.Record)+headerSize(code)
	for at, to := s.From, min(s.To, int64(s.Sealed)); at < to; {
		n := min(to-at, size-at%size)
		f(extent{row: int(at / size), from: start + at%size, to: start + at%size + n}, at-s.From)
		at += n
	}
}

// Fetched has parts of one log. They are not verified: opening a section shows whether they are right.
type Fetched struct {
	code    erasure.Code
	extents []*extent // sorted
	stripes []*stripe
}

// Fetch gets spans of one log at once, neighbours in one request. What a slow or failing row has is rebuilt from others.
func Fetch(ctx context.Context, code erasure.Code, rows []Row, spans []Span) (*Fetched, error) {
	var parts []extent
	for _, s := range spans {
		s.parts(code, func(e extent, _ int64) { parts = append(parts, e) })
	}
	slices.SortFunc(parts, func(a, b extent) int { return cmp.Or(a.row-b.row, cmp.Compare(a.from, b.from)) })
	f := &Fetched{code: code}
	var last *extent
	for _, e := range parts {
		if last != nil && last.row == e.row && e.from <= last.to+joinedGap && (e.to <= last.to || e.to-last.from <= maxExtent) {
			last.to = max(last.to, e.to)
		} else {
			last = &e
			f.extents = append(f.extents, last)
		}
	}
	if last != nil {
		f.stripes = stripesOf(code, f.extents, rows)
	}
	if len(f.stripes) == 1 {
		return f, f.stripes[0].fetch(ctx, code, rows)
	}
	return f, cmp.Or(fan.Map(f.stripes, extentsAtOnce, func(s *stripe) error { return s.fetch(ctx, code, rows) })...)
}

// Doubt looks for the holder that has sent wrong bytes, after a section has failed to open. In an open log, Chain.Record
// then judges the data rows, so the others that were used are only passed over for a while.
func (f *Fetched) Doubt(ctx context.Context) {
	fan.Each(f.stripes, extentsAtOnce, func(s *stripe) {
		for _, r := range s.senders {
			if r.Unproven != nil {
				r.Unproven.Confirm(ctx, s.from, s.data[r.Index])
			} else if r.Index >= f.code.K {
				r.Health.suspect()
			}
		}
	})
}

// Release recycles the memory. No section may be read afterwards.
func (f *Fetched) Release() {
	for _, s := range f.stripes {
		for _, p := range s.buffers {
			Recycle(p)
		}
	}
	f.extents, f.stripes = nil, nil
}

// Section returns a record's sealed section. What was not fetched reads as zeros.
func (f *Fetched) Section(record, sealed uint32) io.ReaderAt { return sparse{f, record, sealed} }

type sparse struct {
	*Fetched
	record, sealed uint32
}

// extentsFrom leaves out the extents that end before want begins.
func (f *Fetched) extentsFrom(want extent) []*extent {
	i, _ := slices.BinarySearchFunc(f.extents, want, func(e *extent, want extent) int {
		return cmp.Or(e.row-want.row, cmp.Compare(e.to, want.from+1))
	})
	return f.extents[i:]
}

// View returns a range without a copy, for seal.OpenPayload. It returns nil unless one extent has all of it.
func (s sparse) View(offset, n int64) (p []byte) {
	Span{s.record, s.sealed, offset, offset + n}.parts(s.code, func(want extent, _ int64) {
		rest := s.extentsFrom(want)
		if want.to-want.from != n || len(rest) == 0 {
			return
		}
		if e := rest[0]; e.row == want.row && e.from <= want.from && want.to <= e.to {
			p = e.data[want.from-e.from:][:n]
		}
	})
	return p
}

func (s sparse) ReadAt(p []byte, offset int64) (int, error) {
	n := int(max(0, min(int64(len(p)), int64(s.sealed)-offset)))
	clear(p[:n])
	Span{s.record, s.sealed, offset, offset + int64(n)}.parts(s.code, func(want extent, skip int64) {
		for _, e := range s.extentsFrom(want) {
			if e.row != want.row || e.from >= want.to {
				break
			}
			from, to := max(e.from, want.from), min(e.to, want.to)
			copy(p[skip+from-want.from:], e.data[from-e.from:to-e.from])
		}
	})
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}
