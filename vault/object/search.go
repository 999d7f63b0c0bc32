package object

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
)

// This file holds the rule of when other nodes than the holders are read. A liar chooses some of them, so
// none is asked while the holders suffice, and none is waited for once k rows have come.
//
// SPEC: A client that gets too few shards from their holders asks all nodes that the body or a placement names for them, at once.

const (
	searchWidth = 128 << 10   // columns that are asked of each node at a time
	searchLimit = time.Minute // for those

	// A reader that has spent mostVain on failed searches begins no more for searchPause.
	mostVain    = 3 * searchLimit
	searchPause = time.Hour
)

// searches is how a reader's searches have gone.
type searches struct {
	mu     sync.Mutex
	helped bool          // a node that is not the holder has given a row
	vain   time.Duration // spent on those that failed
	last   time.Time     // when one failed
}

func (s *searches) state() (allowed, helped bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.last) > searchPause {
		s.vain = 0
	}
	return s.vain < mostVain, s.helped
}

func (s *searches) failed(begun time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.vain += min(time.Since(begun), time.Since(s.last)) // searches overlap
	s.last = time.Now()
}

func (s *searches) help() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.helped = true
}

// orSearch fills those data rows that are not nil with their columns from off on: by fromHolders, or else by a
// search. Once a search has helped it goes first, or a holder that hangs would cost a time-out for each read.
func (r *Reader) orSearch(ctx context.Context, t *target, off int64, data [][]byte, fromHolders func() error) error {
	if _, helped := r.searches.state(); helped && r.search(ctx, t, off, data) {
		return nil
	}
	err := fromHolders()
	if short := (*shortage)(nil); errors.As(err, &short) && r.search(ctx, t, off, data) {
		return nil
	}
	return err
}

// source is a node that may have a row.
type source struct {
	row  int
	node ident.PublicKey
}

// sources returns the holders and the others, or nothing if there are no others.
func (t *target) sources() (all []source) {
	if t.Others == nil {
		return nil
	}
	for row, nodes := range t.Others() {
		for _, node := range nodes {
			if row < t.n() && node != t.node(row) {
				all = append(all, source{row, node})
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	for row := range t.n() {
		if node := t.node(row); !node.IsZero() {
			all = append(all, source{row, node})
		}
	}
	return all
}

// search reports whether it has filled the data rows that are not nil.
func (r *Reader) search(ctx context.Context, t *target, off int64, data [][]byte) bool {
	if allowed, _ := r.searches.state(); !allowed || ctx.Err() != nil {
		return false
	}
	from, begun := t.sources(), time.Now()
	if len(from) == 0 {
		return false
	}
	err := r.searchColumns(ctx, t, from, off, data)
	if err != nil && ctx.Err() == nil {
		r.searches.failed(begun)
	}
	return err == nil
}

// searchWhole reports whether a search reads all data rows. Less would prove nothing: a liar may keep a part.
func (r *Reader) searchWhole(ctx context.Context, t *target) bool {
	if len(t.sources()) == 0 {
		return false
	}
	data := make([][]byte, t.k())
	for row := range data {
		data[row] = make([]byte, t.row)
	}
	return r.search(ctx, t, 0, data)
}

func (r *Reader) searchColumns(ctx context.Context, t *target, from []source, off int64, data [][]byte) error {
	coder, err := r.coders.get(t.Descriptor.Code())
	if err != nil {
		return err
	}
	var wanted []int
	var length int64
	for row, dst := range data {
		if dst != nil {
			wanted, length = append(wanted, row), int64(len(dst))
		}
	}
	for at := int64(0); at < length; at += searchWidth {
		n := min(searchWidth, length-at)
		stripe := r.firstRows(ctx, t, from, off+at, n)
		if stripe == nil {
			return ErrOutOfReach
		}
		missing := slices.DeleteFunc(slices.Clone(wanted), func(row int) bool { return stripe[row] != nil })
		for _, row := range missing {
			stripe[row] = make([]byte, 0, n)
		}
		if err := coder.Rebuild(stripe, missing); err != nil {
			return err
		}
		for _, row := range wanted {
			copy(data[row][at:], stripe[row])
		}
	}
	for _, row := range wanted {
		if length == t.row && ident.SumRaw(data[row]) != t.cid(row) {
			return ErrIllCoded
		}
	}
	return nil
}

// firstRows asks all sources at once for n columns. It returns the first k rows that verify, or nil.
func (r *Reader) firstRows(ctx context.Context, t *target, from []source, off, n int64) [][]byte {
	ctx, cancel := context.WithTimeout(ctx, searchLimit)
	defer cancel()
	var mu sync.Mutex
	var group sync.WaitGroup
	stripe, have := make([][]byte, t.n()), 0
	for _, s := range from {
		group.Go(func() {
			p, err := r.cfg.Holder(s.node).Range(ctx, t.ref(s.row), t.cid(s.row), t.row, off, n, nil)
			mu.Lock()
			defer mu.Unlock()
			if err != nil || stripe[s.row] != nil || have == t.k() {
				return
			}
			r.cfg.Counters.Fetched.Add(n)
			if s.node != t.node(s.row) {
				r.searches.help()
			}
			if stripe[s.row], have = p, have+1; have == t.k() {
				cancel()
			}
		})
	}
	group.Wait()
	if have < t.k() {
		return nil
	}
	return stripe
}
