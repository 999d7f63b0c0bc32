package bucketloss

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/loss"
)

// This file holds the ways in which a loss is intended: a person says so, or rewinds.

// dropShown is how long status goes on showing a drop that was accepted.
const dropShown = 30 * 24 * time.Hour

// Decision is what a person says about a bucket's losses.
type Decision struct {
	Bucket string // empty for every bucket with an open loss or drop
	Accept bool   // what was lost until now was intended
	Always bool   // so is every later loss. A Decision with neither takes that back, and all that was taught
	Only   string `json:",omitempty"` // the ID of the one loss that is accepted
	// Restored says that the accepted losses were not intended, and their data is back. They teach nothing.
	Restored bool `json:",omitempty"`
}

func (d Decision) means(name string) bool { return d.Accept && (d.Bucket == "" || name == d.Bucket) }

func (d Decision) names(id string) bool { return d.Only == "" || d.Only == id }

// record enters the decision in a book, and returns what it has ended. It ends no loss that is not among those shown.
func (d Decision) record(book *loss.Book, shown []loss.InBucket) (ended loss.Book, err error) {
	for i, l := range book.Losses {
		if d.Restored && d.means(l.Bucket) && d.names(l.ID()) {
			book.Losses[i].Change.Teaches = 0
		}
	}
	ended.Losses = book.Accept(func(l loss.InBucket) bool {
		wasShown := slices.ContainsFunc(shown, func(s loss.InBucket) bool { return s.Key() == l.Key() })
		return d.means(l.Bucket) && wasShown && d.names(l.ID())
	})
	ended.Losses = append(ended.Losses, book.ForgetReturned(func(l loss.InBucket) bool {
		return d.means(l.Bucket) && d.names(l.ID())
	})...)
	for i, drop := range book.Drops {
		if d.means(drop.Bucket) && !drop.Accepted && d.names(loss.DropID) {
			book.Drops[i].Accepted, ended.Drops = true, append(ended.Drops, drop)
		}
	}
	if isStale := d.Only != "" && len(ended.Losses) == 0; d.Always && !isStale || !d.Accept {
		delete(book.Lessons, d.Bucket)
		err = book.SetAlways(d.Bucket, d.Always)
	}
	return ended, err
}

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
	w.lock()
	defer w.mu.Unlock()
	if err := w.load(ctx); err != nil {
		return ended, err
	}
	shown := slices.DeleteFunc(slices.Clone(w.book.Losses), func(l loss.InBucket) bool { return !d.means(l.Bucket) })
	if err := w.look(ctx, w.store.AwaitEarlier(ctx)); err != nil {
		return ended, err
	}
	if len(shown) == 0 || d.Always { // it answers no alarm, and speaks of what its author has just deleted
		shown = slices.Clone(w.book.Losses)
	}
	if ended, err = d.record(&w.book, shown); err != nil {
		return ended, err
	}
	var names []string
	for name, b := range w.buckets {
		isNamed := name == d.Bucket && d.Accept && d.Only == ""
		if isNamed || slices.ContainsFunc(ended.Losses, func(l loss.InBucket) bool { return l.Bucket == name }) {
			b.Tracker.Forgive()
			names = append(names, name)
		}
	}
	if err := w.saveBook(ctx); err != nil {
		return ended, err
	}
	// Full nodes refuse other rows, and an old tracker would repeat the loss after a restart.
	return ended, w.saveTrackers(ctx, w.store.UpdateVital, names...)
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
// loss ends that, and so does any other that brings all its objects back.
func (w *Watch) Rewinding(ctx context.Context, r Rewind) (resume func(finished bool) error, err error) {
	w.interrupt()
	defer w.mu.Unlock()
	looked, err := w.lookBefore(ctx, r)
	if err != nil {
		return func(bool) error { return nil }, err
	}
	if err := w.tracker(r.Bucket).allowFor(r); err != nil {
		return func(bool) error { return nil }, err
	}
	if r.Locked > 0 {
		w.book.AddDrop(loss.Drop{Bucket: r.Bucket, Versions: r.Locked, Time: w.ledger.Now().UnixMilli()})
	}
	w.tracker(r.Bucket).resting = true
	w.book.TeachNothing(r.Bucket)
	if r.Prefix == "" {
		delete(w.book.Lessons, r.Bucket)
	}
	err = w.saveBook(ctx)
	b := w.tracker(r.Bucket)
	if inFirstLook := b.look != nil && b.Tracker.Scanned == 0; err == nil && !inFirstLook { // that sample has no time yet
		err = w.saveTrackers(ctx, w.store.UpdateVital, r.Bucket)
	}
	return func(finished bool) error {
		if w.rewound(r, finished); !finished || !looked {
			return nil
		}
		return w.lookAfter(ctx)
	}, err
}

// lookBefore looks, unless that could cost far more than the rewind. The samples then stay as they are,
// so the next look finds what this one would have found outside the prefix.
//
// SPEC: In a table of over 131,072 objects or 16 MiB, the rewind of a prefix takes no look of its own.
func (w *Watch) lookBefore(ctx context.Context, r Rewind) (looked bool, err error) {
	if !w.isLoaded() {
		w.awaitLook()
		if err := w.load(ctx); err != nil {
			return false, err
		}
	}
	if r.Prefix != "" && w.isLarge() {
		w.postponed = w.seen == tablestore.Version{}
		return false, nil
	}
	w.awaitLook()
	return true, w.look(ctx, w.store.AwaitEarlier(ctx))
}

// allowFor keeps a rewind from looking like a loss, and from hiding one outside its prefix.
//
// SPEC: The objects that it removes or replaces are taken out of the sample, which keeps all others.
func (b *tracked) allowFor(r Rewind) error {
	if r.Prefix == "" {
		b.Tracker = loss.Tracker{}
		b.changed = nil
		return nil
	}
	excuse := b.Tracker.Excuse
	if b.look != nil {
		excuse = b.look.Excuse
	}
	for d, err := range r.Changes {
		if err != nil {
			return err
		}
		if o, _ := bucket.VersionIn(d.Now); o != nil && o.Current() { // the plan has read every row
			excuse(o.Key)
		}
	}
	return nil
}

func (w *Watch) rewound(r Rewind, finished bool) {
	w.interrupt()
	defer w.mu.Unlock()
	w.tracker(r.Bucket).resting = false
	if !finished { // objects that were excused are still there, so the next look lists them
		w.seen = tablestore.Version{}
	}
	w.book.Return(w.ledger.Now(), func(l loss.InBucket) bool {
		return finished && r.Prefix == "" && l.Bucket == r.Bucket && l.Since/1000 == r.To.Unix()
	})
}

// lookAfter follows a finished rewind. A later rewind that cuts the look short is no failure of that one.
func (w *Watch) lookAfter(ctx context.Context) error {
	if _, err := w.lookAndSave(ctx); err != nil && !errors.Is(err, table.ErrRewinding) {
		return err
	}
	w.endReturned(ctx)
	_ = w.publish(ctx) // the store reports a failed commit, and repeats it
	return nil
}
