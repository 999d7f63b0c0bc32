// Package dblogtest has a log's bucket in memory, for tests. It stands on dblog.
package dblogtest

import (
	"context"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/snapshot/dblog"
)

// Archive implements dblog.Archive. It is safe for concurrent use.
type Archive struct {
	Reads, Listed atomic.Int64 // how many arrivals were fetched, and yielded

	mu  sync.Mutex
	all []dblog.Arrival
}

// Put adds a version, and returns the time of its arrival.
func (a *Archive) Put(key string, body []byte, at time.Time) time.Time {
	body = slices.Clone(body)
	read := func(context.Context) ([]byte, error) {
		a.Reads.Add(1)
		return body, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.all); n > 0 && at.Before(a.all[n-1].At) {
		at = a.all[n-1].At
	}
	a.all = append(a.all, dblog.Arrival{Key: key, At: at, Size: int64(len(body)), Read: read})
	return at
}

// All returns the arrivals so far.
func (a *Archive) All() []dblog.Arrival {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clip(a.all)
}

// Arrivals implements dblog.Archive.
func (a *Archive) Arrivals(_ context.Context, from, to time.Time) iter.Seq2[dblog.Arrival, error] {
	return func(yield func(dblog.Arrival, error) bool) {
		all := a.All()
		first, _ := slices.BinarySearchFunc(all, from, func(x dblog.Arrival, t time.Time) int { return x.At.Compare(t) })
		for _, arrival := range all[first:] {
			if !to.IsZero() && !arrival.At.Before(to) {
				return
			}
			a.Listed.Add(1)
			if !yield(arrival, nil) {
				return
			}
		}
	}
}

// Extent implements dblog.Archive.
func (a *Archive) Extent(context.Context) (first, last time.Time, _ error) {
	all := a.All()
	if len(all) == 0 {
		return time.Time{}, time.Time{}, nil
	}
	return all[0].At, all[len(all)-1].At, nil
}
