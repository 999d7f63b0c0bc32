package journal

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/internal/pace"
	"holdfast/store/logs"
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
	Health   *Health   // may be nil
	Unproven *Unproven // unless nil, it stands in for Read; such a row is only for Fetch
}

// Unproven reads a row of a committed segment from its holder alone, without proofs.
type Unproven struct {
	// Read fills dst. It calls late at most once, if the holder takes longer than holders do.
	Read func(ctx context.Context, offset int64, dst []byte, late func()) error
	// IsNear reports whether the holder runs on this machine. It never waits.
	IsNear func() bool
	// Confirm compares what Read has given with proved bytes, and reports the holder if they differ.
	Confirm func(ctx context.Context, offset int64, got []byte)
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
		ctx, request := pace.StartRequest(ctx, size, timeFor(size))
		defer request.End()
		return h.Read(ctx, name, offset, size)
	}
}

// Health knows how busy a holder is, and remembers for a while that it was slow or wrong, so that others are asked first.
type Health struct {
	failed atomic.Pointer[time.Time]
	busy   atomic.Int64
}

// load changes the count of bytes that are under way from the holder, and returns it.
func (h *Health) load(change int64) int64 {
	if h == nil {
		return 0
	}
	return h.busy.Add(change)
}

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
