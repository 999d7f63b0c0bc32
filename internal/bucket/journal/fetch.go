package journal

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"holdfast/erasure"
	"holdfast/internal/fan"
)

const (
	joinedGap     = 8 << 10 // ranges of a row that lie this close go in one request
	maxExtent     = 8 << 20
	extentsAtOnce = 16

	hedgeTime = 250 * time.Millisecond // after which other rows are asked too, besides the time for the bytes
	hedgeRate = 2 << 20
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
	pooled   bool // data is a Buffer that nothing else uses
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
	return f, cmp.Or(fan.Map(f.extents, extentsAtOnce, func(e *extent) (err error) {
		e.data, err = e.fetch(ctx, code, rows)
		return err
	})...)
}

// Release recycles the memory. No section may be read afterwards.
func (f *Fetched) Release() {
	for _, e := range f.extents {
		if e.pooled {
			Recycle(e.data)
		}
	}
	f.extents = nil
}

type fetchedRow struct {
	index int
	data  []byte
	err   error
}

func (e *extent) fetch(ctx context.Context, code erasure.Code, rows []Row) ([]byte, error) {
	rows = slices.DeleteFunc(preferred(rows, e.row), func(r Row) bool { return r.Size < e.to || r.Index < 0 || r.Index >= code.N })
	if len(rows) == 0 {
		return nil, ErrUnreadable
	}
	if rows[0].Verified && rows[0].Index == e.row {
		e.pooled = true
		return rows[0].read(ctx, e.from, e.to-e.from)
	}
	return e.hedge(ctx, code, rows)
}

// hedge asks the first row, or the first k if that is not the wanted one, and all others when they fail or take long.
func (e *extent) hedge(ctx context.Context, code erasure.Code, rows []Row) ([]byte, error) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, asked := make(chan fetchedRow, len(rows)), 0
	askUpTo := func(n int) {
		for ; asked < min(n, len(rows)); asked++ {
			row := rows[asked]
			running.Go(func() {
				p, err := row.read(ctx, e.from, e.to-e.from)
				results <- fetchedRow{row.Index, p, err}
			})
		}
	}
	if askUpTo(1); rows[0].Index != e.row {
		askUpTo(code.K)
	}
	first := asked
	late := time.NewTimer(hedgeTime + time.Duration(e.to-e.from)*time.Second/hedgeRate)
	defer late.Stop()
	got, have, failure := make([][]byte, code.N), 0, error(nil)
	for answered := 0; answered < len(rows); {
		if answered == asked {
			askUpTo(len(rows))
		}
		select {
		case <-late.C:
			askUpTo(len(rows))
		case r := <-results:
			if answered++; r.err != nil {
				failure = r.err
				askUpTo(len(rows))
			} else if got[r.index] == nil {
				got[r.index] = r.data
				have++
			}
		}
		if got[e.row] != nil {
			return got[e.row], nil
		}
		if have >= code.K {
			for _, row := range rows[:first] {
				if got[row.Index] == nil {
					row.Health.suspect()
				}
			}
			err := coderOf(code).Rebuild(got, []int{e.row})
			return got[e.row], err
		}
	}
	return nil, errors.Join(ErrUnreadable, failure)
}

// Section returns a record's sealed section. What was not fetched reads as zeros.
func (f *Fetched) Section(record, sealed uint32) io.ReaderAt { return sparse{f, record, sealed} }

type sparse struct {
	*Fetched
	record, sealed uint32
}

func (s sparse) ReadAt(p []byte, offset int64) (int, error) {
	n := int(max(0, min(int64(len(p)), int64(s.sealed)-offset)))
	clear(p[:n])
	Span{s.record, s.sealed, offset, offset + int64(n)}.parts(s.code, func(want extent, skip int64) {
		i, _ := slices.BinarySearchFunc(s.extents, want, func(e *extent, want extent) int {
			return cmp.Or(e.row-want.row, cmp.Compare(e.to, want.from+1))
		})
		for _, e := range s.extents[i:] {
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
