package bucketloss

import (
	"context"
	"time"

	"holdfast/bucket/table"
)

// This file holds the rule by which a rewind does not wait for a listing.
//
// SPEC: A look that is under way pauses for the rewind, and then goes on from the same place.

// largeTable is the weight of about as many small objects as mostChanged.
const largeTable = 16 << 20

// isLarge reports whether a look may take far longer than the rewind of a prefix. The tallies lag behind a bulk load,
// and the weight does not tell of a mass deletion.
func (w *Watch) isLarge() bool {
	var objects int64
	for _, b := range w.buckets {
		objects += b.Tracker.Tally.Items
	}
	return objects > mostChanged || w.store.SavedWeight() > largeTable
}

// lock takes the lock between two looks.
func (w *Watch) lock() {
	w.mu.Lock()
	w.awaitLook()
}

// awaitLook returns when no look is paused. The lock is held.
func (w *Watch) awaitLook() {
	for w.paused {
		w.changed.Wait()
	}
}

// interrupt takes the lock at the latest after one page of a look, which is then paused.
func (w *Watch) interrupt() {
	w.interrupting.Add(1)
	w.mu.Lock()
	w.interrupting.Add(-1)
	w.changed.Broadcast()
}

// longestPause keeps a long rewind of one bucket from delaying the alarms of the others.
const longestPause = 10 * time.Second

// giveWay is lookout.beforePage. The lock is held. An error ends the look at this bucket.
func (w *Watch) giveWay(b *tracked) error {
	isOverdue := false
	limit := time.AfterFunc(longestPause, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		isOverdue = true
		w.changed.Broadcast()
	})
	defer limit.Stop()
	w.paused = true
	for w.interrupting.Load() > 0 || b.resting && !isOverdue {
		began := time.Now()
		w.changed.Wait()
		w.busy.Add(-int64(time.Since(began))) // a pause earns no rest
	}
	w.paused = false
	w.changed.Broadcast()
	if b.resting {
		return table.ErrRewinding
	}
	return nil
}

// pausing is a table that calls a function before each view. So nothing that was read before a pause is judged after it.
type pausing struct {
	table.Reader
	pause func() error
}

func (p pausing) View(ctx context.Context, read func(table.View) error) error {
	if err := p.pause(); err != nil {
		return err
	}
	return p.Reader.View(ctx, read)
}

// pagesOf returns the table from which a look reads a bucket's items.
func (k *lookout) pagesOf(r table.Reader, b *tracked) table.Reader {
	if k.beforePage == nil {
		return r
	}
	return pausing{r, func() error { return k.beforePage(b) }}
}
