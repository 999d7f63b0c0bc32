//go:build slow

package bucketpast

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
)

func (w *world) history(c changes.Choice) (all []changes.Change) {
	w.t.Helper()
	known, err := changes.Source{Ledger: w, Dir: w.t.TempDir()}.History(w.t.Context(), changes.Place{Bucket: shop}, c, func(c changes.Change) error {
		all = append(all, c)
		return nil
	})
	if err != nil || !known.Complete || !known.From.IsZero() {
		w.t.Fatalf("%+v, %v", known, err)
	}
	return all
}

// during returns the request to undo what a function does.
func (w *world) during(harm func()) Rewinding {
	since := w.moment()
	harm()
	return Rewinding{Bucket: shop, Undo: &changes.Choice{Since: since, Until: w.moment()}}
}

func TestAWriteDuringTheUndoIsKept(t *testing.T) {
	for _, missing := range []bool{false, true} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.put("a", "old")
			w.put("b", "old")
			r := w.during(func() { w.remove("a", "b") })
			if missing {
				r = Rewinding{To: r.Undo.Since, Missing: true}
			}
			r.Planned = func(Plan) { w.put("a", "new") }
			if p := w.rewind(r); p.Back.Objects != 1 || !missing && p.Conflicts != 1 {
				t.Errorf("%+v", p)
			}
			w.shows(w.store, "a=new b=old")
		})
	}
}

func TestAnInterruptedUndoIsFinished(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		w.putHuge("huge", 12)
		w.put("z", "old")
		w.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 1))
		whole := w.quota().Used
		r := w.during(func() { w.remove("a", "huge", "z") })
		cut := errors.New("interrupted")
		r.Each = func(Item) error { return cut }
		if _, err := w.Rewind(t.Context(), r); !errors.Is(err, cut) || w.count() != 1 {
			t.Fatalf("%d objects, %v", w.count(), err)
		}
		w.stop()
		w.start()
		r.Each = nil
		if p := w.rewind(r); p.Back.Objects != 2 || p.Conflicts != 0 || w.quota().Used != whole {
			t.Fatalf("%+v", p)
		}
	})
}

func TestASpanThatWasTooShortCanBeWidened(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.putInParts("a", "old")
		var narrow Rewinding
		wide := w.during(func() {
			w.put("a", "junk")
			narrow = w.during(func() { w.remove("a") })
		})
		for _, r := range []Rewinding{narrow, wide, narrow} {
			w.rewind(r)
		}
		w.shows(w.store, "a=old")
	})
}

func TestTheWorkThatARewindHasRemovedComesBack(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		empty := w.moment()
		for _, key := range []string{"1/a", "2/a", "3/a"} {
			w.putInParts(key, "order")
		}
		r := w.during(func() { w.rewind(Rewinding{To: empty, Prefixes: []string{"3/", "1/"}}) })
		w.shows(w.store, "2/a=order")
		w.commit()
		w.commit()
		w.rewind(r)
		w.shows(w.store, "1/a=order 2/a=order 3/a=order")
	})
}

func TestAnUndoHonoursLocks(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		w.put("a", "old")
		w.lock("a", bucket.Lock{Hold: bucket.HoldOn})
		r := w.during(func() {
			w.put("a", "junk")
			w.lock("a", bucket.Lock{Hold: bucket.HoldOn})
		})
		if _, err := w.Rewind(t.Context(), r); !errors.Is(err, ErrLocked) {
			t.Fatal(err)
		}
		w.shows(w.store, "a=junk")
		r.DropLocked = true
		if p := w.rewind(r); p.Locked != 1 || len(w.findLocked()) != 2 {
			t.Fatalf("%+v, %v", p, w.findLocked())
		}
		w.shows(w.store, "a=old")
	})
}

func TestALifecycleRuleAndItsDeletionsAreUndone(t *testing.T) {
	const rule = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		expire := func() {
			_, err := bucket.Expire(t.Context(), w.store, w.Now().Add(3*day))
			w.check(err)
		}
		r := w.during(func() {
			w.configure(func(s *bucket.Settings) { s.Versioning = bucket.Versioned })
			w.edit(func(e *bucket.Editor) error { e.SetDocument(bucket.Lifecycle, []byte(rule)); return nil })
			expire()
		})
		w.put("b", "later")
		if all := w.history(*r.Undo); len(all) < 3 || all[1].Key != "lifecycle" || all[2].Kind != changes.Deleted || all[2].Author.ID != table.ByLifecycle {
			t.Fatalf("%+v", all)
		}
		p := w.rewind(r)
		expire()
		w.shows(w.store, "a=old b=later")
		if b, _ := open(t.Context(), w.store, shop); b.Versioning != bucket.Suspended || p.Conflicts != 1 || p.Caveats != (Caveats{RulesUndone: true}) {
			t.Fatalf("%+v, %+v", b.Settings, p)
		}
	})
}

func TestADeletedBucketComesBackWithItsObjects(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("1/a", "old")
		for _, missing := range []bool{false, true} {
			r := w.during(func() {
				w.remove("1/a")
				w.edit(func(e *bucket.Editor) error { _, err := e.Remove(); return err })
			})
			if missing {
				r = Rewinding{Bucket: shop, To: r.Undo.Since, Missing: true}
			}
			below := r
			below.Prefix = "1/"
			if _, err := w.Rewind(t.Context(), below); !errors.Is(err, ErrDeleted) {
				t.Fatal(err)
			}
			w.rewind(r)
			w.shows(w.store, "1/a=old")
		}
	})
}

func (w *world) diff(from time.Time) string {
	var all []string
	c := changes.Comparison{Place: changes.Place{Bucket: shop}, From: from, To: w.moment(), Stamps: true}
	_, err := changes.Source{Ledger: w, Dir: w.t.TempDir()}.Diff(w.t.Context(), c, func(c changes.Change) error {
		all = append(all, fmt.Sprintf("%s %s dated=%v", c.Key, c.Kind, !c.Time.IsZero()))
		return nil
	})
	w.check(err)
	return strings.Join(all, ", ")
}

func TestExpiredChangesAreNotUndoneInPart(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		r := w.during(func() { w.remove("a") })
		if got := w.diff(r.Undo.Since); got != "a deleted dated=true" {
			t.Error(got)
		}
		w.passDays(8)
		if _, err := w.Rewind(t.Context(), r); !errors.Is(err, changes.ErrForgotten) {
			t.Fatal(err)
		}
	})
}

// metered counts the bytes that are read from segments.
type metered struct {
	tablestore.Ledger
	bytes atomic.Int64
}

func (m *metered) ReadRow(ctx context.Context, segment ident.CID, row int, offset int64, dst []byte) error {
	m.bytes.Add(int64(len(dst)))
	return m.Ledger.ReadRow(ctx, segment, row, offset, dst)
}

func TestTheHistoryFetchesLittleContent(t *testing.T) {
	const objects, size = 4, 3 << 20
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		r := w.during(func() {
			for i := range objects {
				w.put(fmt.Sprint(i), noise(size))
			}
		})
		w.commit()
		ledger, sum := &metered{Ledger: w}, changes.Sum{}
		count := func(c changes.Change) error { sum.Add(c); return nil }
		_, err := changes.Source{Ledger: ledger, Dir: t.TempDir()}.History(t.Context(), changes.Place{Bucket: shop}, *r.Undo, count)
		if read := ledger.bytes.Load(); err != nil || sum.Added != objects || read > objects*size/6 {
			t.Fatalf("%d changes from %d bytes: %v", sum.Added, read, err)
		}
		t.Logf("%d bytes were read", ledger.bytes.Load())
	})
}

func TestMissingObjectsComeBackFromTheLongPast(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		w.putInParts("a", "old")
		w.put("b", "old")
		w.put("c", "old")
		w.upkeep()
		w.skip(day)
		w.dropVersion("a")
		w.remove("b")
		for range 8 { // until no held state has the log of the deletions
			w.put("c", "later")
			w.commit()
		}
		for range 2 {
			w.nextMonth(time.Minute)
			w.upkeep()
			w.expireAll()
		}
		w.skip(time.Minute)
		w.put("d", "later")
		at := w.heldStates(3)[0].At.Add(time.Second - 1)
		if got := w.diff(at); got != "a deleted dated=false, b deleted dated=false, c replaced dated=false, d added dated=true" {
			t.Error(got)
		}
		w.rewind(Rewinding{To: at, Missing: true})
		w.skip(8 * 366 * day) // the hold ends
		w.expireAll()
		w.stop()
		w.start()
		w.shows(w.store, "a=old b=old c=later d=later")
	})
}

func TestTheExpiryOfOldVersionsIsNoConflict(t *testing.T) {
	const rule = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter></Filter>
		<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>`
	inWorld(t, bucket.Settings{Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		w.edit(func(e *bucket.Editor) error { e.SetDocument(bucket.Lifecycle, []byte(rule)); return nil })
		w.put("a", "older")
		w.putInParts("a", "old")
		before := w.seen("a")
		r := w.during(func() { w.put("a", "junk") })
		if n, err := bucket.Expire(t.Context(), w.store, w.Now().Add(3*day)); n != 2 {
			t.Fatal(n, err)
		}
		if p := w.rewind(r); p.Conflicts != 0 || !p.Caveats.MayExpire || p.Remade || w.seen("a") != before {
			t.Fatalf("%+v\n%s", p, w.seen("a"))
		}
	})
}

func TestAnUndoSaysThatTheBucketWasMadeAgain(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("a", "old")
		undo := w.during(func() { w.remove("a") })
		w.edit(func(e *bucket.Editor) error { _, err := e.Remove(); return err })
		w.put("b", "makes the bucket again")
		for _, r := range []Rewinding{{To: undo.Undo.Since, Missing: true, DryRun: true}, undo} {
			if p := w.rewind(r); !p.Remade {
				t.Errorf("%+v", p)
			}
		}
	})
}
