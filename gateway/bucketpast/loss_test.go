//go:build slow

package bucketpast

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketloss"
	"holdfast/snapshot/loss"
)

// look takes a census just after a whole second, as a running gateway does.
func (w *world) look() loss.Book {
	w.t.Helper()
	<-time.After(w.Now().Truncate(time.Second).Add(time.Second).Sub(w.Now()))
	book, err := w.losses.Look(w.t.Context())
	w.check(err)
	return book
}

func (w *world) days(n int) {
	w.t.Helper()
	for range n {
		w.skip(day)
		w.commit()
		w.upkeep()
	}
}

func (w *world) decide(d bucketloss.Decision) {
	w.t.Helper()
	_, err := w.losses.Decide(w.t.Context(), d)
	w.check(err)
}

// published returns the book as status reads it.
func (w *world) published() loss.Book {
	w.t.Helper()
	r, err := tablestore.Inspect(w.t.Context(), w)
	w.check(err)
	book, err := loss.ParseBook(r.Notice)
	w.check(err)
	return book
}

func (w *world) liveCommits() (n int) {
	for _, e := range w.memory.Entries() {
		if !e.Released {
			n++
		}
	}
	return n
}

func TestTheStateBeforeALossOutlastsExpiry(t *testing.T) {
	for _, restart := range []string{"never", "before the look", "after the look"} {
		t.Run(restart, func(t *testing.T) {
			inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
				w.put("a", "committed")
				w.days(1)
				w.put("b", "only in a log")
				w.look()
				w.remove("a", "b")
				if restart == "after the look" {
					w.look()
				}
				if restart != "never" { // without a last look, and with a new cache
					w.stop()
					w.skip(10 * day)
					w.start()
				}
				w.days(6)
				w.put("junk", noise(5000))
				w.look()
				w.remove("junk") // a later loss is told, and keeps its state too
				w.days(6)
				open := w.published().Losses
				if len(open) != 2 || !open[0].Kept || !open[1].Kept || open[0].Change.Before.Items != 2 || w.liveCommits() > 9 {
					t.Fatalf("%d commits are left, and the losses are %+v", w.liveCommits(), open)
				}
				w.rewind(Rewinding{To: time.UnixMilli(open[0].Since)})
				if w.shows(w.store, "a=committed b=only in a log"); len(w.published().Losses) != 1 {
					t.Error("the rewind has not ended its loss, and that alone")
				}
			})
		})
	}
}

func TestAnAcceptedLossExpires(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		lose := func() []loss.InBucket {
			w.put("a", noise(5000))
			w.look()
			w.remove("a")
			return w.look().Losses
		}
		since := time.UnixMilli(lose()[0].Since)
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true})
		w.days(5)
		if needed, err := tablestore.Needed(t.Context(), w, since); err != nil || len(needed) > 0 {
			t.Errorf("the state before is still there: %v, %v", needed, err)
		}
		if len(lose()) != 0 {
			t.Error("accepting has not taught that such young data goes")
		}
		w.put("a", noise(5000))
		if w.days(2); len(lose()) != 1 {
			t.Error("accepting has covered the loss of older data")
		}
		if w.decide(bucketloss.Decision{Bucket: shop, Accept: true, Always: true}); len(lose()) != 0 {
			t.Error("accepting always has not covered the next loss")
		}
		if w.decide(bucketloss.Decision{Bucket: shop}); len(lose()) != 1 {
			t.Error("that cannot be taken back")
		}
	})
}

func TestAnAnswerEndsOnlyWhatWasShown(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		lose := func() {
			w.put("a", noise(5000))
			w.look()
			w.skip(40 * day)
			w.look()
			w.remove("a")
		}
		lose()
		first := w.look().Losses[0]
		lose()
		second := w.look().Losses[1]
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true, Only: first.ID()})
		if open := w.look().Losses; len(open) != 1 || open[0] != second {
			t.Fatalf("after the answer to the first loss: %+v", open)
		}
		lose() // which no look has found yet
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true})
		if open := w.look().Losses; len(open) != 1 || open[0] == second {
			t.Fatalf("after the answer to the second loss: %+v", open)
		}
	})
}

func TestOneMerchantAmongManyIsNews(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		for i := range 20 {
			w.put(fmt.Sprint("shops/", i, "/a"), fmt.Sprint(i))
		}
		w.days(8)
		w.put("shops/1/b", "new")
		w.look()
		w.remove("shops/12/a", "shops/1/a")
		w.commit() // so that the changes are no longer in memory
		w.put("shops/1/c", "new")
		w.look()
		if b := w.look(); len(b.Losses) > 0 || len(b.News) != 1 || !slices.Equal(b.News[0].Folders, []string{"shops/12/"}) {
			t.Errorf("%+v", b)
		}
	})
}

func TestARunningWatchTellsOfJunkAtOnce(t *testing.T) {
	inWorld(t, bucket.Settings{Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		fill := func(content string) {
			var items []bucket.Item
			for i := range 12 {
				items = append(items, bucket.Item{Key: fmt.Sprint(i), Content: fmt.Append(nil, content, i)})
			}
			w.check(bucket.PutMany(t.Context(), w.store, shop, items))
		}
		fill("good")
		ctx, stop := context.WithTimeout(t.Context(), 5*time.Minute)
		defer stop()
		var told []loss.InBucket
		junked := false
		w.losses.Run(ctx, func(b loss.Book) {
			if !junked {
				fill("junk")
				junked = true
			} else if told = b.Losses; len(told) > 0 {
				stop()
			}
		})
		if len(told) != 1 || told[0].Change.Gone != 12 || len(w.published().Losses) != 1 {
			t.Errorf("told %+v, and committed %+v", told, w.published())
		}
	})
}

func TestARewindIsNoLoss(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		empty := w.moment()
		w.put("a", noise(5000))
		w.look()
		if w.rewind(Rewinding{To: empty}); len(w.look().Losses) > 0 {
			t.Error("a rewind has counted as a loss")
		}
	})
}

func TestALifecycleRuleExcusesOnlyLaterObjects(t *testing.T) {
	for _, ruleFirst := range []bool{true, false} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			steps := []func(){
				func() { w.put("a", noise(5000)) },
				func() {
					w.edit(func(e *bucket.Editor) error {
						e.SetDocument(bucket.Lifecycle, []byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status>`+
							`<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`))
						return nil
					})
				},
			}
			if ruleFirst {
				slices.Reverse(steps)
			}
			for _, step := range steps {
				w.look()
				step()
			}
			w.look()
			w.skip(3 * day)
			removed, err := w.losses.Expire(t.Context(), w.Now())
			w.stop()
			if w.start(); err != nil || removed != 1 || (len(w.look().Losses) == 0) != ruleFirst {
				t.Errorf("the rule came first: %v; %d were removed, which gave %+v: %v", ruleFirst, removed, w.look(), err)
			}
		})
	}
}

func TestDroppedLocksAreCommitted(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		empty := w.moment()
		w.put("a", "1")
		w.lock("a", bucket.Lock{Hold: bucket.HoldOn})
		w.rewind(Rewinding{To: empty, DropLocked: true})
		if drops := w.published().Drops; len(drops) != 1 || drops[0].Versions != 1 || drops[0].Accepted {
			t.Fatalf("%+v", drops)
		}
		w.decide(bucketloss.Decision{Bucket: shop, Accept: true})
		if drops := w.published().Drops; len(drops) != 1 || !drops[0].Accepted {
			t.Fatalf("after accepting: %+v", drops)
		}
	})
}
