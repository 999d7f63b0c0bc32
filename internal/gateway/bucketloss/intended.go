package bucketloss

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/internal/bucket"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/vault/loss"
)

// This file holds the ways in which a loss is intended: a person says so, or rewinds.

// dropShown is how long status goes on showing a drop that was accepted.
const dropShown = 30 * 24 * time.Hour

// Decision is what a person says about a bucket's losses.
type Decision struct {
	Bucket string // empty for every bucket with an open loss or drop
	Accept bool   // what was lost until now was intended
	Always bool   // so is every later loss. A Decision with neither takes that back
}

func (d Decision) means(name string) bool { return d.Accept && (d.Bucket == "" || name == d.Bucket) }

// Decide looks, records a decision, and returns what it has ended.
func (w *Watch) Decide(ctx context.Context, d Decision) (ended loss.Book, err error) {
	if ended, err = w.decide(ctx, d); err != nil {
		return ended, err
	}
	if err := w.publish(ctx); err != nil {
		return ended, fmt.Errorf("the decision is saved, but status shows it only after the next commit: %w", err)
	}
	return ended, nil
}

func (w *Watch) decide(ctx context.Context, d Decision) (ended loss.Book, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.store.AwaitEarlier(ctx)
	if err := w.look(ctx, now); err != nil {
		return ended, err
	}
	if d.Always || !d.Accept {
		if err := w.book.SetAlways(d.Bucket, d.Always); err != nil {
			return ended, err
		}
	}
	ended.Losses = w.book.End(func(l loss.InBucket) bool { return d.means(l.Bucket) })
	accepted := map[string]bool{}
	for _, l := range ended.Losses {
		if !accepted[l.Bucket] { // one acceptance counts once
			w.tracker(l.Bucket).Tracker.Intended(l.Change)
		}
		accepted[l.Bucket] = true
	}
	for i, drop := range w.book.Drops {
		if d.means(drop.Bucket) && !drop.Accepted {
			w.book.Drops[i].Accepted, ended.Drops = true, append(ended.Drops, drop)
		}
	}
	for name, b := range w.buckets {
		if n := len(b.Tracker.States); d.means(name) && n > 0 { // what has gone so far adds to no later loss
			b.Tracker.States, b.unsaved = b.Tracker.States[n-1:], true
		}
	}
	if err := w.saveBook(ctx); err != nil {
		return ended, err
	}
	// Full nodes refuse other rows, and an old tracker would repeat the loss after a restart.
	for name, b := range w.buckets {
		if d.means(name) && b.unsaved && (d.Bucket != "" || accepted[name]) {
			err = errors.Join(err, w.saveTrackers(ctx, w.store.UpdateVital, name))
		}
	}
	return ended, err
}

// forgetDrops takes out the accepted drops that were shown for long enough.
func (w *Watch) forgetDrops(now time.Time) {
	w.book.Drops = slices.DeleteFunc(w.book.Drops, func(d loss.Drop) bool { return d.Accepted && now.Sub(time.UnixMilli(d.Time)) > dropShown })
}

// Rewind is what a rewind is about to do.
type Rewind struct {
	Bucket, Prefix string
	To             time.Time
	Locked         int64 // versions that it drops or unlocks
	// Changes are the rows that it changes. They are read only if there is a Prefix.
	Changes iter.Seq2[tablestore.Difference, error]
}

// Rewinding is called before a rewind changes a bucket, and resume after it, also after an error. What goes in between is
// no loss. Locked versions that go are entered first. A finished rewind of the whole bucket to the state before an open
// loss ends that.
func (w *Watch) Rewinding(ctx context.Context, r Rewind) (resume func(finished bool) error, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.store.AwaitEarlier(ctx)
	if err := w.look(ctx, now); err != nil {
		return func(bool) error { return nil }, err
	}
	if err := w.tracker(r.Bucket).allowFor(r); err != nil {
		return func(bool) error { return nil }, err
	}
	if r.Locked > 0 {
		w.book.AddDrop(loss.Drop{Bucket: r.Bucket, Versions: r.Locked, Time: now.UnixMilli()})
	}
	b := w.tracker(r.Bucket)
	b.counted, b.resting = false, true
	err = w.saveBook(ctx)
	if err == nil {
		err = w.saveTrackers(ctx, w.store.UpdateVital, r.Bucket)
	}
	return func(finished bool) error { return w.rewound(ctx, r, finished) }, err
}

// allowFor keeps a rewind from looking like a loss, and from hiding one outside its prefix.
//
// SPEC: The objects that it removes or replaces are taken out of the censuses, which keep all others.
func (b *tracked) allowFor(r Rewind) error {
	if r.Prefix == "" {
		b.Tracker.States = nil
		return nil
	}
	for d, err := range r.Changes {
		if err != nil {
			return err
		}
		if o, _ := bucket.VersionIn(d.Now); o != nil && o.Current() { // the plan has read every row
			b.Tracker.Excuse(itemOf(o))
		}
	}
	return nil
}

func (w *Watch) rewound(ctx context.Context, r Rewind, finished bool) error {
	w.mu.Lock()
	w.tracker(r.Bucket).resting, w.seen = false, 0
	w.book.End(func(l loss.InBucket) bool {
		return finished && r.Prefix == "" && l.Bucket == r.Bucket && l.Since/1000 == r.To.Unix()
	})
	w.mu.Unlock()
	if !finished {
		return nil
	}
	if _, err := w.Look(ctx); err != nil {
		return err
	}
	_ = w.publish(ctx) // the store reports a failed commit, and repeats it
	return nil
}
