package bucketloss

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
)

// Expire is bucket.Expire. What it removes is no loss, if the rules are older than the object and no recent change has made it due.
func (w *Watch) Expire(ctx context.Context, now time.Time) (int, error) {
	removed, err := bucket.Expire(ctx, excusing{w.store, w, now}, now)
	if removed > 0 {
		_, failure := w.Look(ctx)
		err = errors.Join(err, failure)
	}
	return removed, err
}

// excusing is a store whose deletions of objects are no loss.
type excusing struct {
	table.Store
	watch *Watch
	now   time.Time
}

// Update keeps looks away until the trackers know what has gone.
func (e excusing) Update(ctx context.Context, change func(table.Tx) error) error {
	w := e.watch
	w.lock()
	defer w.mu.Unlock()
	if err := w.load(ctx); err != nil {
		return err
	}
	// A transaction that ends with an error may still take effect, so its objects are excused in any case.
	return e.Store.Update(ctx, func(tx table.Tx) error { return change(excusingTx{tx, w, e.now, map[string]bool{}}) })
}

type excusingTx struct {
	table.Tx
	watch *Watch
	now   time.Time
	noted map[string]bool // the buckets whose rules it has read
}

// Delete excuses no older object: a thief could otherwise empty a bucket by giving it a rule.
//
// SPEC: A lifecycle rule removes an object that was uploaded while the bucket had these rules.
func (t excusingTx) Delete(key []byte) {
	row, _, _ := t.Get(key) // what cannot be read is not excused
	if o, _ := bucket.VersionIn(row); o != nil && o.Current() {
		b := t.watch.tracker(o.Bucket)
		if !t.noted[o.Bucket] {
			open, err := bucket.Open(t.Tx, o.Bucket)
			t.noted[o.Bucket] = err == nil && b.noteRules(open) == nil
		}
		if t.noted[o.Bucket] && o.Modified.UnixMilli() >= b.RulesSince {
			b.Tracker.Expire(o.Key, t.now)
			b.unsaved, b.rest = true, 0
		}
	}
	t.Tx.Delete(key)
}

// noteRules remembers since when a bucket has had its lifecycle rules. Those that it has at its first look count as old.
func (b *tracked) noteRules(open *bucket.Bucket) error {
	text, err := open.Document(bucket.Lifecycle)
	if err != nil {
		return err
	}
	var rules [16]byte
	if sum := sha256.Sum256(text); text != nil {
		rules = [16]byte(sum[:])
	}
	if rules != b.Rules {
		b.Rules, b.RulesSince = rules, b.Tracker.Time
	}
	return nil
}
