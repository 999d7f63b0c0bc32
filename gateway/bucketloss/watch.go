package bucketloss

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/bg"
	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/snapshot/loss"
)

const publishTime = time.Minute // that an alarm waits for its commit

// Watch looks for sudden losses in one Store. It is safe for concurrent use.
type Watch struct {
	store  *tablestore.Store
	ledger tablestore.Ledger

	interrupting atomic.Int64 // calls for which a look pauses
	flushes      *bg.Loop
	returns      returnSearch

	mu      fan.LongLock
	changed sync.Cond // of mu; a pause or its reason has ended
	paused  bool      // a look has let go of mu
	lookout           // without buckets until the table was read
	book    loss.Book
	stored  []byte // the book in the table

	refilled map[string]bool // the buckets with a loss that have got objects since the last search for returns

	takeovers uint64 // of the store, when the table was read
	postponed bool   // a rewind has left the first look to the next writer
	ignores   bool
}

// Ignore ends the search for new losses, in a vault whose owner expects its data to come and go.
func (w *Watch) Ignore() {
	w.lock()
	defer w.mu.Unlock()
	w.ignores = true
}

// New returns the Watch of a store and its ledger. A store has only one.
func New(s *tablestore.Store, l tablestore.Ledger) *Watch {
	w := &Watch{store: s, ledger: l, refilled: map[string]bool{}}
	w.changed.L, w.beforePage, w.afterBucket = &w.mu, w.giveWay, w.enter
	w.flushes = bg.NewLoop("look before a commit", 0, w.flush)
	return w
}

// Run looks about once a second, and less often at a large table. After each look it tells the book. A new entry is
// committed first, if that can be done within a minute. A look that keeps failing shows in Kept. Run returns when ctx ends.
func (w *Watch) Run(ctx context.Context, tell func(loss.Book)) {
	var flushing sync.WaitGroup
	defer flushing.Wait()
	flushing.Go(func() { _ = w.flushes.Run(ctx) }) // it ends only with ctx
	var tried time.Time
	w.keepLooking(ctx, w.ledger.Now, func(ctx context.Context) {
		if w.store.State().Stale {
			return
		}
		book, err := w.Look(ctx)
		if err != nil && len(book.Losses) == 0 {
			return
		}
		if w.ledger.Now().Sub(tried).Abs() >= publishTime && w.publish(ctx) != nil { // the store reports a failed commit
			tried = w.ledger.Now()
		}
		if ctx.Err() == nil {
			tell(book)
		}
	})
}

// publish commits if the newest commit lacks the book, which status reads there. News waits for the next commit.
func (w *Watch) publish(ctx context.Context) error {
	w.lock()
	stored := w.stored
	w.mu.Unlock()
	if notice := w.store.Notice(); bytes.Equal(stored, notice) || bytes.Equal(withoutNews(stored), withoutNews(notice)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, publishTime)
	defer cancel()
	_, err := w.store.Commit(ctx)
	return err
}

func withoutNews(row []byte) []byte {
	book, _ := loss.ParseBook(row) // load reports the damage
	book.News = nil
	return book.Encode()
}

// Look judges the table as it is now, and returns the book, also with an error. What cannot be saved is tried again at the next look.
func (w *Watch) Look(ctx context.Context) (loss.Book, error) {
	foundLoss, err := w.lookAndSave(ctx)
	if err == nil && !foundLoss { // no search delays an alarm
		w.endReturnedSoon(ctx)
	}
	w.lock()
	defer w.mu.Unlock()
	return w.book.Clone(), err
}

func (w *Watch) lookAndSave(ctx context.Context) (foundLoss bool, _ error) {
	w.lock()
	defer w.mu.Unlock()
	known := len(w.book.Losses)
	err := w.look(ctx, w.store.AwaitEarlier(ctx))
	if w.isLoaded() {
		_ = w.save(ctx, false)
	}
	return len(w.book.Losses) > known, err
}

func (w *Watch) look(ctx context.Context, now time.Time) error {
	w.postponed = false
	err := w.load(ctx)
	if err == nil && !w.ignores {
		_, err = w.judge(ctx, w.store, now, w.book)
	}
	if err != nil {
		return fmt.Errorf("look for sudden losses: %w", err)
	}
	return nil
}

// enter puts a verdict into the book before the look can pause. A rewind may then save the bucket's tracker, which
// would not find the loss again after a crash.
func (w *Watch) enter(f finding) {
	w.book.Enter(f.bucket, f.Verdict)
	if f.Newest > 0 && slices.ContainsFunc(w.book.Losses, func(l loss.InBucket) bool { return l.Bucket == f.bucket }) {
		w.refilled[f.bucket] = true
	}
	if b := w.buckets[f.bucket]; f.Sudden != nil || f.News.Count > 0 {
		b.rest = 0
	} else {
		w.book.Refilled(f.bucket, &b.Tracker)
	}
}

// Kept looks, and returns the commits that expiry has to leave out. It saves every bucket's state with its present time,
// so that a loss which is found after a crash names no time whose commits have expired.
func (w *Watch) Kept(ctx context.Context) (map[ident.CID]bool, error) {
	book, err := w.Look(ctx)
	if err != nil {
		return nil, err
	}
	isOver := func(l loss.InBucket) bool { return !loss.IsRecentReturn(l.Back, w.ledger.Now().UnixMilli()) }
	book.ForgetReturned(isOver)
	kept, gone, asked := map[ident.CID]bool{}, map[int64]bool{}, map[int64]bool{}
	for {
		all := slices.Concat(book.Losses, book.Returned)
		i := slices.IndexFunc(all, func(l loss.InBucket) bool { return l.Kept && !asked[l.Since] })
		if i < 0 {
			break
		}
		since := all[i].Since
		needed, err := tablestore.Needed(ctx, w.ledger, time.UnixMilli(since))
		if err != nil {
			return nil, fmt.Errorf("find the state before the loss in %s: %w", all[i].Bucket, err)
		}
		for _, c := range needed {
			kept[c.Entry] = true
		}
		asked[since], gone[since] = true, len(needed) == 0
		markExpired(&book, gone) // which may give its place to another
	}
	w.lock()
	defer w.mu.Unlock()
	markExpired(&w.book, gone)
	w.book.ForgetReturned(isOver)
	w.forgetDrops(w.ledger.Now())
	w.book.News = loss.RecentNews(w.book.News, w.ledger.Now().UnixMilli())
	for _, b := range w.buckets {
		b.unsaved = true
	}
	_ = w.save(ctx, true) // full nodes refuse it, and only expiry makes room
	return kept, nil
}

func markExpired(b *loss.Book, gone map[int64]bool) {
	for i, l := range b.Losses {
		if gone[l.Since] && l.Last > l.Since {
			b.Losses[i].MoveTo(l.Last)
		}
		b.Losses[i].Expired = l.Expired || gone[b.Losses[i].Since]
	}
	for i, l := range b.Returned {
		b.Returned[i].Expired = l.Expired || gone[l.Since]
	}
	b.Rank()
}

// Close takes a last look, if the store writes. Nothing else may write from then on. If it fails, the next start finds the same.
func (w *Watch) Close(ctx context.Context) {
	if w.store.State().Stale {
		return
	}
	if w.lookLast(ctx) {
		ctx, cancel := context.WithTimeout(ctx, lastReturnTime)
		defer cancel()
		w.endReturned(ctx)
	}
}

func (w *Watch) lookLast(ctx context.Context) (saved bool) {
	w.lock()
	defer w.mu.Unlock()
	return !w.postponed && w.look(ctx, w.ledger.Now().Add(time.Second).Truncate(time.Second)) == nil && w.save(ctx, true) == nil
}
