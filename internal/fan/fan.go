// Package fan calls one function for many items at the same time, and waits for every call that it has
// started. Only a Gathering knows contexts and errors: elsewhere the function watches its own, and returns them
// as part of its result. A LongLock lets such calls take turns. It stands on errgroup.
package fan

import (
	"iter"
	"sync"

	"golang.org/x/sync/errgroup"
)

// All is the limit that lets every call run at once.
const All = 0

// Each calls f for every item, at most limit at the same time. Calls begin in the order of the items.
func Each[T any](items []T, limit int, f func(T)) {
	Map(items, limit, func(item T) struct{} {
		f(item)
		return struct{}{}
	})
}

// Map is Each with results, which it returns in the order of the items.
func Map[T, R any](items []T, limit int, f func(T) R) []R {
	var calls errgroup.Group
	if limit > All {
		calls.SetLimit(limit)
	}
	results := make([]R, len(items))
	for i, item := range items {
		calls.Go(func() error {
			results[i] = f(item)
			return nil
		})
	}
	_ = calls.Wait() // no call fails
	return results
}

// Out calls f for all items at once, and yields each item's index and result as it arrives. A loop that
// leaves early still waits for the other calls, so it should cancel them first.
func Out[T, R any](items []T, f func(T) R) iter.Seq2[int, R] {
	return func(yield func(int, R) bool) {
		results, done := make([]R, len(items)), make(chan int, len(items))
		var calls sync.WaitGroup
		defer calls.Wait()
		for i, item := range items {
			calls.Go(func() {
				results[i] = f(item)
				done <- i
			})
		}
		for range items {
			if i := <-done; !yield(i, results[i]) {
				return
			}
		}
	}
}
