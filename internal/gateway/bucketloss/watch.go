package bucketloss

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/bucket/table"
	"holdfast/internal/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/internal/vault/loss"
)

const (
	// A look is followed by a pause of so many times its length, within these limits.
	restFactor  = 50
	longestRest = 3 * time.Minute

	publishTime = time.Minute // that an alarm waits for its commit
)

// Watch looks for sudden losses in one Store. It is safe for concurrent use.
type Watch struct {
	store  *tablestore.Store
	ledger tablestore.Ledger

	mu      sync.Mutex
	random  *rand.Rand
	buckets map[string]*tracked // nil until the table was read
	book    loss.Book
	stored  []byte // the book in the table
	seen    uint64 // the last transaction before the last whole look

	takeovers uint64 // of the store, when the table was read
}

// tracked is one bucket.
type tracked struct {
	record
	sum     uint64 // of the last look; see count
	counted bool   // sum is known
	gone    bool   // the bucket does not exist
	resting bool   // a person changes it

	unsaved bool
	saved   time.Time
	rest    time.Duration // until it is saved again
}

// New returns the Watch of a store and its ledger. A store has only one.
func New(s *tablestore.Store, l tablestore.Ledger) *Watch {
	return &Watch{store: s, ledger: l, random: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))} //nolint:gosec // it only draws samples
}

// Run looks about once a second, and less often at a large table. After each look it tells the book. A new entry is
// committed first, if that can be done within a minute. A look that keeps failing shows in Kept. Run returns when ctx ends.
func (w *Watch) Run(ctx context.Context, tell func(loss.Book)) {
	var tried time.Time
	var rest time.Duration
	// A rewind goes to the end of a second, so a census is taken just then.
	onTheSecond := bg.After(func(pause time.Duration) <-chan time.Time {
		now := w.ledger.Now()
		return time.After(now.Add(rest + pause).Truncate(time.Second).Sub(now))
	})
	_ = bg.NewLoop("look for sudden losses", time.Second, func(ctx context.Context) error { // it ends only with ctx
		if w.store.State().Stale {
			return nil
		}
		began := time.Now()
		book, err := w.Look(ctx)
		rest = min(restFactor*time.Since(began), longestRest).Truncate(time.Second)
		if err == nil && w.ledger.Now().Sub(tried).Abs() >= publishTime && w.publish(ctx) != nil { // the store reports a failed commit
			tried = w.ledger.Now()
		}
		if err == nil && ctx.Err() == nil {
			tell(book)
		}
		return nil
	}, onTheSecond).Run(ctx)
}

// publish commits if the newest commit lacks the book, which status reads there.
func (w *Watch) publish(ctx context.Context) error {
	w.mu.Lock()
	stored := w.stored
	w.mu.Unlock()
	if bytes.Equal(stored, w.store.Notice()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, publishTime)
	defer cancel()
	_, err := w.store.Commit(ctx)
	return err
}

// Look judges the table as it is now, and returns the book. What cannot be saved is tried again at the next look.
func (w *Watch) Look(ctx context.Context) (loss.Book, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.look(ctx, w.store.AwaitEarlier(ctx)); err != nil {
		return loss.Book{}, err
	}
	_ = w.save(ctx, false)
	return w.book.Clone(), nil
}

func (w *Watch) look(ctx context.Context, now time.Time) error {
	if err := w.judge(ctx, now); err != nil {
		return fmt.Errorf("look for sudden losses: %w", err)
	}
	return nil
}

func (w *Watch) judge(ctx context.Context, now time.Time) error {
	number := w.store.Transactions()
	if err := w.load(ctx); err != nil {
		return err
	}
	if number == w.seen {
		for _, b := range w.buckets {
			if !b.resting { // the last look has passed over it
				b.Tracker.Unchanged(now, loss.Window)
			}
		}
		return nil
	}
	present, err := names(ctx, w.store)
	if err != nil {
		return err
	}
	for _, name := range present {
		w.tracker(name)
	}
	for _, name := range slices.Sorted(maps.Keys(w.buckets)) {
		_, exists := slices.BinarySearch(present, name)
		if err := w.judgeBucket(ctx, name, exists, now); err != nil {
			return err
		}
	}
	w.seen = number
	return nil
}

func (w *Watch) tracker(name string) *tracked {
	if w.buckets[name] == nil {
		w.buckets[name] = &tracked{}
	}
	return w.buckets[name]
}

func (w *Watch) judgeBucket(ctx context.Context, name string, exists bool, now time.Time) error {
	b := w.buckets[name]
	if b.resting {
		return nil
	}
	if err := w.store.View(ctx, func(v table.View) error { return b.noteRules(v, name) }); err != nil {
		return err
	}
	c := b.Tracker.Count(now, w.random)
	sum, err := count(ctx, w.store, name, c)
	if err != nil {
		return err
	}
	if b.counted && sum == b.sum {
		b.Tracker.Unchanged(now, loss.Window)
	} else if sudden, found := b.Tracker.Observe(c, loss.Window); found {
		w.book.Add(name, sudden)
		b.rest = 0
	} else {
		w.book.Refilled(name, c.Tally(), now)
	}
	b.unsaved = b.unsaved || !b.counted || sum != b.sum || !exists
	b.sum, b.counted, b.gone = sum, true, !exists
	return nil
}

// Kept looks, and returns the commits that expiry has to leave out. It saves every bucket's state with its present time,
// so that a loss which is found after a crash names no time whose commits have expired.
func (w *Watch) Kept(ctx context.Context) (map[ident.CID]bool, error) {
	book, err := w.Look(ctx)
	if err != nil {
		return nil, err
	}
	kept, gone, asked := map[ident.CID]bool{}, map[int64]bool{}, map[int64]bool{}
	for {
		i := slices.IndexFunc(book.Losses, func(l loss.InBucket) bool { return l.Kept && !asked[l.Since] })
		if i < 0 {
			break
		}
		since := book.Losses[i].Since
		needed, err := tablestore.Needed(ctx, w.ledger, time.UnixMilli(since))
		if err != nil {
			return nil, fmt.Errorf("find the state before the loss in %s: %w", book.Losses[i].Bucket, err)
		}
		for _, c := range needed {
			kept[c.Entry] = true
		}
		asked[since], gone[since] = true, len(needed) == 0
		markExpired(&book, gone) // which may give its place to another
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	markExpired(&w.book, gone)
	w.forgetDrops(w.ledger.Now())
	for _, b := range w.buckets {
		b.unsaved = true
	}
	_ = w.save(ctx, true) // full nodes refuse it, and only expiry makes room
	return kept, nil
}

func markExpired(b *loss.Book, gone map[int64]bool) {
	for i, l := range b.Losses {
		b.Losses[i].Expired = l.Expired || gone[l.Since]
	}
	b.Rank()
}

// Close takes a last look, if the store writes. Nothing else may write from then on. If it fails, the next start finds the same.
func (w *Watch) Close(ctx context.Context) {
	if w.store.State().Stale {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.look(ctx, w.ledger.Now().Add(time.Second).Truncate(time.Second)) == nil {
		_ = w.save(ctx, true)
	}
}
