package bucketloss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/bg"
	"holdfast/snapshot/loss"
)

// This file holds the loop that the writer and the trustee share.

const (
	// A look is followed by a pause of so many times its length, within a limit.
	restFactor  = 50
	longestRest = 3 * time.Minute

	mostChanged = 1 << 17 // keys that are read one by one
)

// lookout follows the buckets of one table.
type lookout struct {
	strict  bool
	buckets map[string]*tracked
	seen    tablestore.Version
	busy    atomic.Int64 // how long the table was read since the last pause

	beforePage  func(*tracked) error // may be nil
	afterBucket func(finding)        // may be nil
}

// tracked is one bucket.
type tracked struct {
	record
	changed map[string]bool // the keys to read at the next look; nil for all
	touched bool            // one of its rows has changed
	gone    bool            // it does not exist
	locks   bool            // it had object lock when it was last read
	resting bool            // a person changes it
	spots   spots           // only at a trustee
	sources sources
	look    *loss.Look   // that is under way; may be nil
	young   youngRecords // of a database's log; nil until its first listing

	unsaved bool
	saved   time.Time
	rest    time.Duration // until it is saved again
}

// keepLooking calls look just after whole seconds, since a rewind goes to the end of one.
func (k *lookout) keepLooking(ctx context.Context, now func() time.Time, look func(context.Context)) {
	onTheSecond := bg.After(func(pause time.Duration) <-chan time.Time {
		from := now()
		rest := min(restFactor*time.Duration(max(k.busy.Swap(0), 0)), longestRest).Truncate(time.Second)
		return time.After(from.Add(rest + pause).Truncate(time.Second).Sub(from))
	})
	_ = bg.NewLoop("look for sudden losses", time.Second, func(ctx context.Context) error { // it ends only with ctx
		look(ctx)
		return nil
	}, onTheSecond).Run(ctx)
}

func (k *lookout) tracker(name string) *tracked {
	if k.buckets[name] == nil {
		k.buckets[name] = &tracked{}
	}
	return k.buckets[name]
}

// finding is the verdict about one bucket.
type finding struct {
	loss.Verdict
	bucket string
}

// judge looks at each bucket that has changed. One that cannot be read keeps no other from being judged.
func (k *lookout) judge(ctx context.Context, s *tablestore.Store, now time.Time, book loss.Book) (found []finding, failed error) {
	failed = k.noteChanges(ctx, s)
	for _, name := range slices.Sorted(maps.Keys(k.buckets)) {
		b := k.buckets[name]
		if b.resting || b.isUnchanged(now) {
			continue
		}
		v, err := k.lookAt(ctx, s, name, now, book)
		if err == nil {
			f := finding{v, name}
			if found = append(found, f); k.afterBucket != nil {
				k.afterBucket(f)
			}
			b.unsaved = true
			err = b.spots.read(ctx, s)
		}
		b.changed, b.touched = map[string]bool{}, false
		if err != nil {
			b.changed = nil
			failed = cmp.Or(failed, fmt.Errorf("read bucket %s: %w", name, err))
		}
	}
	return found, failed
}

// isUnchanged takes the place of a look that would find no change, unless it returns false.
func (b *tracked) isUnchanged(now time.Time) bool {
	switch {
	case b.changed == nil, b.touched:
		return false
	case b.young == nil:
		return b.Tracker.Unchanged(now)
	case !b.gone:
		b.Log.Looked = now.UnixMilli()
	}
	return true
}

// lookAt judges one bucket.
func (k *lookout) lookAt(ctx context.Context, s *tablestore.Store, name string, now time.Time, book loss.Book) (loss.Verdict, error) {
	b, began := k.buckets[name], time.Now()
	if isLog(name) {
		v, err := b.readLog(ctx, k.pagesOf(s, b), name, now)
		k.busy.Add(int64(time.Since(began)))
		return v, err
	}
	look := b.Tracker.Look(now, loss.Policy{Live: true, Strict: k.strict, Lessons: book.Lessons[name]})
	b.look = look
	err := b.read(ctx, k.pagesOf(s, b), name, look)
	b.look = nil
	k.busy.Add(int64(time.Since(began)))
	if err != nil {
		return loss.Verdict{}, err
	}
	v := look.Finish()
	if v.Sudden != nil {
		v.Sudden.Locks = b.locks
	}
	return v, nil
}

// noteChanges finds out what has to be read.
func (k *lookout) noteChanges(ctx context.Context, s *tablestore.Store) error {
	version, known := s.Changed(k.seen, func(key []byte) {
		if e := bucket.EffectOf(key); e.Bucket != "" {
			k.tracker(e.Bucket).note(e)
		}
	})
	if !known {
		for _, b := range k.buckets {
			b.changed = nil
		}
		for b, err := range bucket.All(tablestore.Paged(ctx, s), "") {
			if err != nil {
				return err
			}
			k.tracker(b.Name)
		}
	}
	k.seen = version
	return nil
}

func (b *tracked) note(e bucket.Effect) {
	if e.Bucket == roots.Bucket {
		e = onPins(e, b.Tracker.Tally.Items)
	}
	b.touched = true
	switch {
	case e.Any, b.changed == nil, len(b.changed) >= mostChanged:
		b.changed = nil
	case e.Key != "":
		b.changed[e.Key] = true
	case e.Upload != "":
		for _, key := range b.sources.objectsOf[e.Upload] {
			b.changed[key] = true
		}
	}
}

func (b *tracked) read(ctx context.Context, s table.Reader, name string, look *loss.Look) error {
	var schedule bucket.Schedule
	err := bucket.View(ctx, s, name, func(open *bucket.Bucket) error {
		if !look.Strict { // a trustee excuses no expiry
			schedule, _ = open.Schedule() // rules that cannot be read remove nothing
		}
		b.locks = open.Locking
		return b.noteRules(open)
	})
	if b.gone = errors.Is(err, bucket.ErrNoBucket); err != nil && !b.gone {
		return err
	}
	isFollowed := func(name string) bool { return look.Follows(name) || b.spots.has(name) }
	defer b.sources.keep(isFollowed)
	r := items{s, name, look.Strict, schedule, func(it item) {
		if settled := look.See(it.Item); look.Strict {
			b.spots.offer(it, settled)
		}
		mayBeForged := look.Strict && it.upload != "" // only a hostile writer changes the parts of a finished object
		if (it.Pin || mayBeForged) && isFollowed(it.Name) {
			b.sources.add(it)
		}
	}}
	if b.changed != nil && !b.gone {
		if name == roots.Bucket {
			err = r.somePins(ctx, b.changed, b.sources.pinAt, look)
		} else {
			err = r.some(ctx, b.changed, look)
		}
		if err != nil || !look.WantsWhole() {
			return err
		}
	}
	look.Whole()
	b.spots.clear()
	b.sources = newSources()
	return r.all(ctx)
}
