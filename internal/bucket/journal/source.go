package journal

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/format/logs"
)

// Source finds the rows of one epoch's logs: at holders, in segments, or in files.
type Source interface {
	// Rows returns what may be rows of a log. They may be short or wrong, and several may have one index.
	Rows(log uint64) []Row
}

// SourceFunc makes a Source of a function.
type SourceFunc func(log uint64) []Row

// Rows implements Source.
func (f SourceFunc) Rows(log uint64) []Row { return f(log) }

// Row is one file of a log.
type Row struct {
	Index int
	Size  int64
	// Read returns size bytes at an offset, which lie within Size. The caller does not change them.
	Read func(ctx context.Context, offset, size int64) ([]byte, error)
	// Verified says that Read returns only bytes of a committed segment, in a Buffer that is then the caller's.
	// Their signatures are not checked again.
	Verified bool
	Health   *Health // may be nil
}

func (r Row) read(ctx context.Context, offset, size int64) ([]byte, error) {
	p, err := r.Read(ctx, offset, size)
	if err == nil && int64(len(p)) != size {
		err = io.ErrUnexpectedEOF
	}
	if err != nil && ctx.Err() == nil {
		r.Health.suspect()
	}
	return p, err
}

// reading returns the Read of a file at a holder.
func reading(h logs.Holder, name logs.Name) func(context.Context, int64, int64) ([]byte, error) {
	return func(ctx context.Context, offset, size int64) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, timeFor(size))
		defer cancel()
		return h.Read(ctx, name, offset, size)
	}
}

// Health remembers for a while that a holder was slow or wrong, so that others are asked first.
type Health struct{ failed atomic.Pointer[time.Time] }

func (h *Health) suspect() {
	if h != nil {
		h.failed.Store(new(time.Now()))
	}
}

func (h *Health) suspected() bool {
	if h == nil {
		return false
	}
	at := h.failed.Load()
	return at != nil && time.Since(*at) < Lease
}

// preferred returns the rows in the order in which to ask them: healthy ones first, and of those the wanted index.
func preferred(rows []Row, index int) []Row {
	rank := func(r Row) int {
		switch {
		case r.Health.suspected():
			return 2
		case r.Index == index:
			return 0
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(rows), func(a, b Row) int {
		return cmp.Or(rank(a)-rank(b), a.Index-b.Index)
	})
}
