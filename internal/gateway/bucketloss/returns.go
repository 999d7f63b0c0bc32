package bucketloss

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/vault/loss"
)

// This file holds how the writer finds that the objects of a loss are back, in whatever way they have come.

const (
	returnRestFactor = 10 // a search is followed by a pause of so many times its length
	mostRemembered   = 16 // losses whose items stay in memory

	// How long a search may take beside the looks, and at shutdown.
	returnTime     = time.Minute
	lastReturnTime = 5 * time.Second
)

// returnSearch compares buckets with their past. It runs without the Watch's lock, so that no rewind waits for it.
type returnSearch struct {
	mu      sync.Mutex
	missing map[stretch]*loss.Missing
	next    time.Time
}

// stretch is the time that a loss has taken.
type stretch struct {
	bucket       string
	since, found int64
}

func stretchOf(l loss.InBucket) stretch { return stretch{l.Bucket, l.Since, l.Found} }

// endReturnedSoon is endReturned within a time, unless a search is running or was made just now.
func (w *Watch) endReturnedSoon(ctx context.Context) {
	if !w.returns.mu.TryLock() {
		return
	}
	isDue := !w.ledger.Now().Before(w.returns.next)
	w.returns.mu.Unlock()
	if isDue {
		ctx, cancel := context.WithTimeout(ctx, returnTime)
		defer cancel()
		w.endReturned(ctx)
	}
}

// endReturned ends the losses whose objects are back. One that cannot be checked stays open, and is checked again.
func (w *Watch) endReturned(ctx context.Context) {
	w.returns.mu.Lock()
	defer w.returns.mu.Unlock()
	began := time.Now()
	for _, l := range w.mayBeBack() {
		missing, err := w.compareWithPast(ctx, l)
		w.lock()
		if err != nil {
			w.refilled[l.Bucket] = true
		} else if missing.AreBack() {
			w.noteReturn(ctx, l, missing)
		}
		w.mu.Unlock()
		rest := returnRestFactor * time.Since(began)
		if err != nil {
			rest = max(rest, returnTime)
		}
		w.returns.next = w.ledger.Now().Add(rest)
	}
}

// mayBeBack returns the losses of the buckets that have got objects since the last search.
func (w *Watch) mayBeBack() []loss.InBucket {
	w.lock()
	defer w.mu.Unlock()
	if len(w.book.Losses) == 0 {
		w.returns.missing = nil
	}
	losses := slices.DeleteFunc(slices.Clone(w.book.Losses), func(l loss.InBucket) bool {
		b := w.buckets[l.Bucket]
		return l.Expired || !w.refilled[l.Bucket] || b == nil || b.resting || b.Tracker.InEvent()
	})
	for _, l := range losses {
		delete(w.refilled, l.Bucket)
	}
	return losses
}

func (w *Watch) compareWithPast(ctx context.Context, l loss.InBucket) (*loss.Missing, error) {
	missing := w.returns.missing[stretchOf(l)]
	if missing == nil {
		after := min(l.Found+time.Second.Milliseconds(), w.ledger.Now().UnixMilli()) // a look sees some later writes too
		found, err := loss.FindMissing(l.Change, loss.Policy{Live: true}, w.listAt(ctx, l.Bucket, l.Since), w.listAt(ctx, l.Bucket, after))
		if err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if w.returns.missing == nil || len(w.returns.missing) >= mostRemembered {
			w.returns.missing = map[stretch]*loss.Missing{}
		}
		missing, w.returns.missing[stretchOf(l)] = found, found
	}
	missing.Reset()
	return missing, items{table: w.store, bucket: l.Bucket, see: func(it item) { missing.See(it.Item) }}.all(ctx)
}

func (w *Watch) listAt(ctx context.Context, name string, ms int64) loss.Listing {
	return func(see func(loss.Item)) error {
		past, err := w.store.At(ctx, time.UnixMilli(ms), bucket.Select(name))
		if err != nil {
			return err
		}
		defer past.Close()
		return items{table: past, bucket: name, see: func(it item) { see(it.Item) }}.all(ctx)
	}
}

// noteReturn ends a loss, unless it has gone on during the search. The lock is held.
func (w *Watch) noteReturn(ctx context.Context, l loss.InBucket, back *loss.Missing) {
	ended := w.book.Return(w.ledger.Now(), func(open loss.InBucket) bool { return stretchOf(open) == stretchOf(l) })
	if len(ended) == 0 {
		return
	}
	delete(w.returns.missing, stretchOf(l))
	if b := w.buckets[l.Bucket]; b != nil {
		b.Tracker.SettleAgain(back)
		b.unsaved, b.rest = true, 0
	}
	_ = w.save(ctx, false) // the next look repeats it
}
