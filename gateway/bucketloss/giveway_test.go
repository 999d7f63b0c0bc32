//go:build slow

package bucketloss

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/snapshot/loss"
)

// The listing is held after its first page, so it has seen a part of the folder that then goes.
func TestARewindPassesAListing(t *testing.T) {
	for _, c := range []struct {
		folder, rewound string
		losses          int
	}{{"a/", "a/", 0}, {"z/", "z/", 0}, {"a/", "late/", 1}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			onPlatform(t, func(p *platform) {
				p.stop()
				ctx, w := p.t.Context(), New(p.writer, p)
				look := func() {
					p.pass(time.Minute)
					_, err := w.Look(ctx)
					p.check(err)
				}
				p.fill(c.folder, "good", 1500)
				look()
				w.seen, w.buckets[shop].Tracker.Tally.Items = tablestore.Version{}, 2*mostChanged
				views := 0
				w.beforePage = func(b *tracked) error {
					if views++; views == 3 { // the first has read the settings
						w.interrupting.Add(1)
					}
					return w.giveWay(b)
				}
				var listing sync.WaitGroup
				listing.Go(look)
				p.pass(time.Minute)
				synctest.Wait()

				resume, err := w.Rewinding(ctx, Rewind{Bucket: shop, Prefix: c.rewound, Changes: func(yield func(tablestore.Difference, error) bool) {
					for o, err := range bucket.Objects(ctx, p.writer, shop, c.rewound) {
						yield(tablestore.Difference{Now: o.AsCurrent()}, err)
					}
				}})
				p.check(err)
				p.remove(c.folder)
				if p.check(resume(true)); views != 3 {
					p.t.Errorf("the rewind has ended after %d views", views)
				}

				w.interrupting.Add(-1)
				w.rewound(Rewind{Bucket: shop, Prefix: c.rewound}, true) // which wakes the listing
				listing.Wait()
				look()
				look() // news waits for a second look
				if len(w.book.Losses) != c.losses || c.losses == 0 && len(w.book.News) > 0 {
					p.t.Errorf("losses: %+v; news: %+v", w.book.Losses, w.book.News)
				}
			})
		})
	}
}

func TestARewindOfAnotherBucketHidesNoLoss(t *testing.T) {
	onPlatform(t, func(p *platform) {
		const later = shop + "-2"
		p.stop()
		ctx, w := p.t.Context(), New(p.writer, p)
		p.fill("a/", "good", 1500)
		p.pass(time.Minute)
		_, err := w.Look(ctx)
		p.check(err)
		p.remove("a/")
		p.update(func(tx table.Tx) error { _, err := bucket.Create(tx, later, bucket.Settings{}); return err })
		p.pass(time.Minute)
		w.beforePage = func(b *tracked) error {
			if b.resting = b == w.buckets[later]; b.resting && len(w.book.Losses) == 0 {
				p.t.Error("the look pauses before the book has the loss")
			}
			return w.giveWay(b)
		}
		if book, err := w.Look(ctx); len(book.Losses) != 1 || !errors.Is(err, table.ErrRewinding) {
			p.t.Errorf("beside a rewind that never ends: %+v, %v", book.Losses, err)
		}
	})
}

func TestOnlyARewindEntersAPausedLook(t *testing.T) {
	for name, call := range map[string]func(context.Context, *Watch) error{
		"lifecycle": func(ctx context.Context, w *Watch) error {
			return excusing{w.store, w, time.Now()}.Update(ctx, func(table.Tx) error { return nil })
		},
		"suspend": func(ctx context.Context, w *Watch) error { _, err := w.Suspend(ctx); return err },
		"adopt":   func(ctx context.Context, w *Watch) error { return w.Adopt(ctx, loss.Book{}) },
	} {
		t.Run(name, func(t *testing.T) {
			onPlatform(t, func(p *platform) {
				p.stop()
				ctx, w := p.t.Context(), New(p.writer, p)
				p.fill("a/", "good", 10)
				p.pass(time.Minute)
				var hasPaused, hasEntered atomic.Bool
				w.beforePage = func(b *tracked) error {
					if !hasPaused.Swap(true) {
						w.interrupting.Add(1)
					}
					return w.giveWay(b)
				}
				var both sync.WaitGroup
				both.Go(func() { _, err := w.Look(ctx); p.check(err) })
				p.pass(time.Minute)
				both.Go(func() { p.check(call(ctx, w)); hasEntered.Store(true) })
				p.pass(time.Minute)
				if !hasPaused.Load() || hasEntered.Load() {
					p.t.Errorf("the look has paused: %v; the call has entered: %v", hasPaused.Load(), hasEntered.Load())
				}

				w.interrupting.Add(-1)
				w.rewound(Rewind{Bucket: shop, Prefix: "a/"}, true) // which wakes the look
				both.Wait()
			})
		})
	}
}

func TestAFinishedRewindDoesNotFailForTheNextOne(t *testing.T) {
	onPlatform(t, func(p *platform) {
		p.stop()
		ctx, w := p.t.Context(), New(p.writer, p)
		p.fill("a/", "good", 10)
		p.pass(time.Minute)
		resume, err := w.Rewinding(ctx, Rewind{Bucket: shop})
		p.check(err)
		w.beforePage = func(b *tracked) error {
			b.resting = true
			return w.giveWay(b)
		}
		if err := resume(true); err != nil || !w.buckets[shop].resting {
			p.t.Errorf("beside a rewind that never ends: %v", err)
		}
	})
}
