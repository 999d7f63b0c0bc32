package dblog

import (
	"context"
	"iter"
	"slices"
	"time"
)

// Arrival is one version of an object in a log's bucket.
type Arrival struct {
	Key  string
	At   time.Time // of its transaction
	Size int64
	// Read may be called concurrently, and also after the iteration.
	Read func(context.Context) ([]byte, error)
}

// Archive is all that was ever put into a log's bucket, as far as the vault has the bucket's history.
type Archive interface {
	// Arrivals yields the versions that were put from one time up to, but not including, another, in the order of their
	// transactions. A zero end is none. Deletions count for nothing. At never falls: a transaction that is dated before
	// an earlier one has that one's time.
	Arrivals(ctx context.Context, from, to time.Time) iter.Seq2[Arrival, error]
	// Extent returns a time that is not after the first known transaction, and one that is not before the last.
	Extent(ctx context.Context) (first, last time.Time, err error)
}

// A backward search begins with a short window, since it mostly ends there. The longest bounds its memory.
const (
	firstWindow   = 5 * time.Minute
	longestWindow = 24 * time.Hour
)

// backward yields the arrivals before a time, the newest first.
func backward(ctx context.Context, a Archive, before time.Time) iter.Seq2[Arrival, error] {
	return func(yield func(Arrival, error) bool) {
		first, last, err := a.Extent(ctx)
		if err != nil {
			yield(Arrival{}, err)
			return
		}
		to := last.Add(time.Nanosecond)
		if !before.IsZero() && before.Before(to) {
			to = before
		}
		for window := firstWindow; to.After(first); window = min(4*window, longestWindow) {
			from := to.Add(-window)
			all, err := collect(a.Arrivals(ctx, from, to))
			if err != nil {
				yield(Arrival{}, err)
				return
			}
			for _, arrival := range slices.Backward(all) {
				if !yield(arrival, nil) {
					return
				}
			}
			to = from
		}
	}
}

func collect(arrivals iter.Seq2[Arrival, error]) ([]Arrival, error) {
	var all []Arrival
	for arrival, err := range arrivals {
		if err != nil {
			return nil, err
		}
		all = append(all, arrival)
	}
	return all, nil
}
