package tree

import (
	"context"
	"slices"
	"sync"

	"holdfast/snapshot"
)

// What is read ahead grows with what was read in a row. A look into a file costs one chunk; only a long
// run is announced to the source, which then fetches whole segments.
const (
	runSlack    = 1 << 20   // the kernel's reads arrive out of order
	fetchAfter  = 512 << 10 // bytes in a row
	fetchBytes  = 8 << 20
	fetchRows   = 16
	expectAfter = 4 << 20
	expectBytes = 64 << 20
	expectRows  = 1024
)

// mostRuns is how many programs may read one file at different places, and each be read ahead of.
const mostRuns = 8

type readahead struct {
	mu   sync.Mutex
	runs []*run // the one that was used last comes last
}

// run is one reader's way through a file.
type run struct {
	next, length      int64 // where the reader is, and how much it has read in a row
	fetched, expected int64 // the positions up to which chunks were asked for, and announced
}

// runAt returns the run that a read continues, or begins one. The lock is held.
func (a *readahead) runAt(pos int64) *run {
	found := &run{}
	if i := slices.IndexFunc(a.runs, func(r *run) bool { return max(pos-r.next, r.next-pos) <= runSlack }); i >= 0 {
		found = a.runs[i]
		a.runs = slices.Delete(a.runs, i, i+1)
	}
	if len(a.runs) == mostRuns {
		a.runs = slices.Delete(a.runs, 0, 1)
	}
	a.runs = append(a.runs, found)
	return found
}

// readAhead notes a read of n bytes in row i.
func (f *File) readAhead(r rows, i int, pos, n int64) {
	f.ahead.mu.Lock()
	defer f.ahead.mu.Unlock()
	a := f.ahead.runAt(pos)
	if a.length >= expectAfter {
		a.expected = max(a.expected, a.fetched)
		f.expect(r.after(i, expectRows, min(8*a.length, expectBytes), &a.expected))
	}
	if a.length >= fetchAfter {
		for _, row := range r.after(i, fetchRows, min(a.length, fetchBytes), &a.fetched) {
			f.t.chunks.prefetch(f.chunk(row, r.isPiece(i)))
		}
	}
	a.next, a.length = pos+n, a.length+n
}

// after returns the rows within a count and a number of bytes behind row i, except those before the
// position done, which it moves on.
func (r rows) after(i, count int, bytes int64, done *int64) (out []snapshot.Row) {
	for j := i + 1; j < len(r.ends) && j <= i+count && r.ends[j-1]-r.ends[i] < bytes; j++ {
		if end := r.pos + r.ends[j]; end > *done {
			out, *done = append(out, snapshot.RowAt(r.raw, j)), end
		}
	}
	return out
}

func (f *File) expect(coming []snapshot.Row) {
	if len(coming) == 0 {
		return
	}
	f.t.work.Go("expect", func(context.Context) error {
		_ = f.t.sources.with(f.entry.Snapshot, func(src Source) error { // the read itself reports a failure
			for _, row := range coming {
				src.Expect(row.ID)
			}
			return nil
		})
		return nil
	})
}
