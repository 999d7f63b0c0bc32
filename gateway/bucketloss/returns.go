package bucketloss

import (
	"context"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/tablestore"
	"holdfast/internal/fan"
	"holdfast/snapshot/loss"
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
	mu      fan.LongLock
	missing map[stretch]*comparison
	next    time.Time
}

// comparison has the items of one loss.
type comparison struct {
	*loss.Missing
	lacking tablestore.Version // of a table that did not have them all; zero if none is known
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
	losses, looked := w.mayBeBack()
	for _, l := range losses {
		missing, err := w.compareWithPast(ctx, l, looked)
		w.lock()
		if err != nil {
			w.refilled[l.Bucket] = true
		} else if missing.AreBack() {
			w.noteReturn(ctx, l, missing, looked)
		}
		w.mu.Unlock()
		rest := returnRestFactor * time.Since(began)
		if err != nil {
			rest = max(rest, returnTime)
		}
		w.returns.next = w.ledger.Now().Add(rest)
	}
}

// mayBeBack returns the losses of the buckets that have got objects since the last search, and what the looks have seen.
func (w *Watch) mayBeBack() (losses []loss.InBucket, looked tablestore.Version) {
	w.lock()
	defer w.mu.Unlock()
	if len(w.book.Losses) == 0 {
		w.returns.missing = nil
	}
	losses = slices.DeleteFunc(slices.Clone(w.book.Losses), func(l loss.InBucket) bool {
		b := w.buckets[l.Bucket]
		isJudged := b != nil && b.changed != nil && !b.touched
		isCalm := isJudged && !b.resting && !b.Tracker.InEvent()
		return l.Expired || !w.refilled[l.Bucket] || !isCalm
	})
	for _, l := range losses {
		delete(w.refilled, l.Bucket)
	}
	return losses, w.seen
}

// compareWithPast lists the bucket only if an item of the loss has changed since the last listing.
func (w *Watch) compareWithPast(ctx context.Context, l loss.InBucket, looked tablestore.Version) (*loss.Missing, error) {
	missing := w.returns.missing[stretchOf(l)]
	if missing == nil {
		after := min(l.Found+time.Second.Milliseconds(), w.ledger.Now().UnixMilli()) // a look sees some later writes too
		policy := loss.Policy{Live: true, Strict: l.Overwrites}
		found, err := loss.FindMissing(l.Change, policy, w.listAt(ctx, l.Bucket, l.Since), w.listAt(ctx, l.Bucket, after))
		if err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if w.returns.missing == nil || len(w.returns.missing) >= mostRemembered {
			w.returns.missing = map[stretch]*comparison{}
		}
		missing = &comparison{Missing: found}
		w.returns.missing[stretchOf(l)] = missing
	}
	if w.hasChanged(l.Bucket, missing.Missing, missing.lacking) {
		missing.Reset()
		missing.lacking = tablestore.Version{}
		now := items{table: w.store, bucket: l.Bucket, see: func(it item) { missing.See(it.Item) }}
		if err := now.all(ctx); err != nil || missing.AreBack() {
			return missing.Missing, err
		}
	}
	missing.lacking = looked
	return missing.Missing, nil
}

// hasChanged reports whether an item of a loss may have changed since a version of the table.
func (w *Watch) hasChanged(name string, missing *loss.Missing, since tablestore.Version) (changed bool) {
	_, known := w.store.Changed(since, func(key []byte) {
		e := bucket.EffectOf(key)
		if changed || e.Bucket != name {
			return
		}
		if name == roots.Bucket {
			e = onPins(e, 0) // the key of a pin is not its name, so each one counts
		}
		changed = e.Any || missing.DependsOn(e.Key)
	})
	return changed || !known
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
//
// SPEC: Only objects that a look has seen count as back, since no look would notice that the others go again.
func (w *Watch) noteReturn(ctx context.Context, l loss.InBucket, back *loss.Missing, looked tablestore.Version) {
	if w.hasChanged(l.Bucket, back, looked) {
		w.refilled[l.Bucket] = true
		return
	}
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
