//go:build slow

package bucketpast

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

var locking = bucket.Settings{Versioning: bucket.Versioned, Locking: true}

func (w *world) rewind(r Rewinding) Plan {
	w.t.Helper()
	r.Bucket = shop
	p, err := w.Rewind(w.t.Context(), r)
	w.check(err)
	return p
}

func TestRewindFollowsItsPlan(t *testing.T) {
	for _, versioning := range []bucket.Versioning{bucket.Unversioned, bucket.Versioned, bucket.Suspended} {
		t.Run(fmt.Sprint("versioning ", versioning), func(t *testing.T) {
			inWorld(t, bucket.Settings{Versioning: versioning}, func(t *testing.T, w *world) {
				w.put("same", "1")
				w.put("changed", "22")
				w.putInParts("deleted", "333")
				good := w.moment()
				w.put("changed", "x")
				w.put("new", "4444")
				w.remove("deleted")
				w.check(bucket.PutMany(t.Context(), w.store, shop+"2", []bucket.Item{{Key: "other"}}))
				const bad = "changed=x new=4444 same=1"
				dry, err := PlanRewind(t.Context(), w.store, w, shop, good)
				if w.check(err); dry.Back != (Count{1, 3}) || dry.Changed != (Count{1, 2}) || dry.Gone != (Count{1, 4}) {
					t.Errorf("the plan is %+v", dry)
				}
				if p := w.rewind(Rewinding{To: good, DryRun: true}); !reflect.DeepEqual(p, dry) {
					t.Errorf("the dry run says %+v, want %+v", p, dry)
				}
				done := w.rewind(Rewinding{To: good, Planned: func(Plan) { w.shows(w.store, bad) }})
				if w.shows(w.store, "changed=22 deleted=333 same=1"); !reflect.DeepEqual(done, dry) {
					t.Errorf("it has done %+v, want %+v", done, dry)
				}
				if p := w.rewind(Rewinding{To: good}); !p.Empty() {
					t.Errorf("a repeated rewind has done %+v", p)
				}
				w.rewind(Rewinding{To: done.Began})
				w.shows(w.store, bad)
				_, err = bucket.Get(t.Context(), w.store, shop+"2", "other")
				w.check(err)
			})
		})
	}
}

func TestRewindOfADeletedBucket(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		items := make([]bucket.Item, 3000) // several pages
		for i := range items {
			items[i].Key = fmt.Sprint(i)
		}
		w.check(bucket.PutMany(t.Context(), w.store, shop, items))
		good := w.moment()
		w.edit(func(e *bucket.Editor) (err error) {
			for i := 0; i < len(items) && err == nil; i++ {
				_, err = e.Delete(bucket.Deletion{Key: items[i].Key})
			}
			_, removing := e.Remove()
			return errors.Join(err, removing)
		})
		p := w.rewind(Rewinding{To: good})
		if all, err := bucket.Summaries(t.Context(), w.store); err != nil || all[0].Objects != 3000 || p.Back.Objects != 3000 || !p.Existed || p.Exists {
			t.Fatalf("%+v has given %+v: %v", p, all, err)
		}
		w.rewind(Rewinding{To: p.Began})
		if _, err := w.Rewind(t.Context(), Rewinding{Bucket: shop, To: p.Began}); !errors.Is(err, bucket.ErrNoBucket) {
			t.Errorf("a bucket that exists neither then nor now: %v", err)
		}
	})
}

func TestRewindRefusesAnIncompletePast(t *testing.T) {
	k := &Keeper{}
	if err := k.approve(t.Context(), Rewinding{DropLocked: true}, Plan{}); !errors.Is(err, ErrIncomplete) {
		t.Error(err)
	}
	if err := k.approve(t.Context(), Rewinding{Incomplete: true}, Plan{}); err != nil {
		t.Error(err)
	}
}

func TestLockedJunkDefeatsNoRewindAndIsNotDestroyed(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		year := bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(300 * day)}
		w.put("a", "good")
		w.lock("a", year)
		w.put("b", "good")
		good := w.moment()
		w.put("a", "junk")
		w.lock("a", year)
		w.lock("b", bucket.Lock{Hold: bucket.HoldOn})
		bad := w.moment()
		if p, err := w.Rewind(t.Context(), Rewinding{Bucket: shop, To: good}); !errors.Is(err, ErrLocked) || p.Locked != 2 {
			t.Fatalf("%+v: %v", p, err)
		}
		w.shows(w.store, "a=junk b=good")
		w.rewind(Rewinding{To: good, DropLocked: true})
		w.shows(w.store, "a=good b=good")
		w.skip(10 * day)
		w.commit()
		_, err := Forget(t.Context(), w, Forgetting{})
		w.check(err)
		w.showed(bad, true, "a=junk b=good")
		w.showed(good, true, "a=good b=good")
	})
}

func TestHoldsKeepLockedVersions(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		began := w.moment()
		for key, l := range map[string]bucket.Lock{
			"strict": {Mode: bucket.Compliance, Until: began.Add(40 * day)}, "also": {Mode: bucket.Compliance, Until: began.Add(41 * day)},
			"plain": {Mode: bucket.Governance, Until: began.Add(40 * day)}, "legal": {Hold: bucket.HoldOn}, "free": {},
		} {
			w.putInParts(key, "1")
			w.lock(key, l)
		}
		written := w.moment()
		w.Intercept(func(method string, _ bool) error { return map[string]error{"Hold": memvault.ErrDown}[method] })
		if r, err := w.Upkeep(t.Context()); err == nil || r.Held != 0 {
			t.Fatalf("without holds: %+v, %v", r, err)
		}
		w.Intercept(nil)
		first, second := w.upkeep(), w.upkeep()
		if kept, _ := w.Holds(t.Context()); first.Held != 4 || second.Held != 0 || len(kept) != 3 {
			t.Fatalf("%d and then %d versions were held, by %d commits", first.Held, second.Held, len(kept))
		}
		w.remove("strict", "also", "plain", "legal", "free")
		w.showed(written, false, "also=1 free=1 legal=1 plain=1 strict=1")
		for _, step := range []struct {
			after time.Duration
			held  int
			left  string
		}{{10 * day, 0, "also=1 legal=1 plain=1 strict=1"}, {40 * day, 0, "legal=1"}, {200 * day, 1, "legal=1"}, {170 * day, 0, "legal=1"}} {
			w.commit()
			if w.skip(step.after); w.upkeep().Held != step.held {
				t.Errorf("after %v more, not %d versions were held", step.after, step.held)
			}
			w.showed(written, true, step.left)
		}
		if _, err := OpenAt(t.Context(), w, Wanted{Bucket: shop}, began, t.TempDir()); !errors.As(err, new(*tablestore.TooEarlyError)) {
			t.Errorf("before any version was written: %v", err)
		}
	})
}

// putHuge writes an object with the largest rows. They all name one small chunk, as copies do.
func (w *world) putHuge(key string, parts int) {
	u := w.store.NewUpload()
	defer u.Close()
	w.check(u.Add(w.t.Context(), make([]byte, bucket.MinPart/table.MaxChunks)))
	up := &bucket.Upload{Key: key}
	w.edit(func(e *bucket.Editor) error { return e.Begin(up) })
	var choices []bucket.Choice
	for number := 1; number <= parts; number++ {
		part := &bucket.Part{Number: number, Digest: bucket.Digest{Size: bucket.MinPart}}
		w.check(w.store.Update(w.t.Context(), func(tx table.Tx) error {
			e, err := bucket.Edit(tx, shop)
			if err != nil {
				return err
			}
			part.Chunks = slices.Repeat(tx.Chunks(u), table.MaxChunks)
			return e.PutPart(up, part)
		}))
		choices = append(choices, bucket.Choice{Number: number, ETag: part.ETag.String()})
	}
	w.edit(func(e *bucket.Editor) error {
		_, err := e.Complete(key, up.ID, choices, bucket.Condition{})
		return err
	})
}

func TestAHugeVersionIsHeldInPieces(t *testing.T) {
	effort.Slow(t)
	inWorld(t, locking, func(t *testing.T, w *world) {
		const parts = batchBytes/(64*table.MaxChunks) + 1
		w.putHuge("huge", parts)
		w.put("small", "1")
		w.lock("huge", bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(40 * day)})
		w.lock("small", bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(41 * day)})
		written := w.moment()
		n, err := w.holdLocked(t.Context())
		if kept, _ := w.Holds(t.Context()); err != nil || n != 2 || len(kept) != 3 {
			t.Fatalf("%d versions were held by %d commits: %v", n, len(kept), err)
		}
		w.skip(day)
		w.commit()
		_, err = Forget(t.Context(), w, Forgetting{})
		w.check(err)
		past, err := OpenAt(t.Context(), w, Wanted{Bucket: shop}, written, t.TempDir())
		w.check(err)
		defer past.Close()
		o, err := bucket.Get(t.Context(), past, shop, "huge")
		if w.check(err); past.OnlyLocked == nil || len(o.Chunks) != parts*table.MaxChunks {
			t.Errorf("the holds keep %d chunks: %v", len(o.Chunks), past.OnlyLocked)
		}
	})
}

func TestWhichHoldsALockWants(t *testing.T) {
	now := time.Unix(2e9, 0)
	in := func(days int) time.Time { return now.Add(time.Duration(days) * day) }
	held := func(plain, strict int) (k ledger.Kept) {
		if k.Until = in(plain).UnixMilli(); strict > 0 {
			k.StrictUntil = in(strict).UnixMilli()
		}
		return k
	}
	for name, c := range map[string]struct {
		lock      bucket.Lock
		has, want ledger.Kept
		due       bool
	}{
		"compliance":         {bucket.Lock{Mode: bucket.Compliance, Until: in(9)}, held(9, 0), held(9, 9), true},
		"held":               {bucket.Lock{Mode: bucket.Compliance, Until: in(9)}, held(20, 20), held(9, 9), false},
		"extended":           {bucket.Lock{Mode: bucket.Compliance, Until: in(99)}, held(90, 90), held(99, 99), true},
		"beyond the charter": {bucket.Lock{Mode: bucket.Compliance, Until: in(500)}, held(500, 51), held(500, 100), false},
		"half is over":       {bucket.Lock{Mode: bucket.Compliance, Until: in(500)}, held(500, 49), held(500, 100), true},
		"for a century":      {bucket.Lock{Mode: bucket.Governance, Until: in(36500)}, ledger.Kept{}, held(3650, 0), true},
		"with a legal hold":  {bucket.Lock{Mode: bucket.Compliance, Until: in(9), Hold: bucket.HoldOn}, held(9, 9), held(365, 9), true},
	} {
		if want, due := wanted(c.lock, c.has, now, 100*day); want != c.want || due != c.due {
			t.Errorf("%s: %+v, due: %v", name, want, due)
		}
	}
}

// A stolen device key commits and holds a version that is dated back.
func TestALateHoldHidesNoLockedVersion(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		year := bucket.Lock{Mode: bucket.Compliance, Until: w.Now().Add(300 * day)}
		w.put("a", "good")
		w.lock("a", year)
		good := w.moment()
		w.upkeep()
		w.skip(-time.Hour)
		w.put("a", "junk")
		w.lock("a", year)
		w.skip(10 * day)
		w.upkeep()
		_, err := Forget(t.Context(), w, Forgetting{})
		w.check(err)
		w.showed(good, true, "a=good")
	})
}

func (w *world) storedBytes() (size int64) {
	needed := map[ident.CID]bool{}
	for _, e := range w.memory.Entries() {
		for _, s := range e.Segments() {
			needed[s] = needed[s] || !e.Released
		}
	}
	for _, e := range w.memory.Entries() {
		for _, c := range e.Closed {
			d, err := erasure.ParseDescriptor(c.Descriptor)
			if w.check(err); needed[d.CID()] {
				size += d.RowSize() * int64(d.K)
			}
		}
	}
	return size
}

// night runs the upkeep for some minutes between two restarts, and returns the number of its rounds.
func (w *world) night(after time.Duration) (rounds int) {
	w.stop()
	w.skip(after)
	w.start()
	ctx, cancel := context.WithTimeout(w.t.Context(), 90*time.Second)
	defer cancel()
	w.Run(ctx, func(_ Report, err error) { w.check(err); rounds++ })
	return rounds
}

func TestSpaceReturnsAfterTheRetentionAndNotBefore(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		w.put("big", "twenty bytes of text"+noise(1_000_000))
		w.put("small", "stays")
		w.commit()
		w.skip(10 * day) // the commit is old, and its successor is not
		good := w.moment()
		w.remove("big")
		for night := range 6 {
			if w.night(day-2*time.Minute)+w.night(time.Minute) != 1 {
				t.Fatalf("night %d has not one round", night)
			}
			if w.Now().Sub(good) < 3*day {
				w.showed(good, false, "big=twenty bytes of text small=stays")
			}
		}
		if w.shows(w.store, "small=stays"); w.storedBytes() > 100_000 { // the table and its censuses stay
			t.Errorf("%d bytes are still stored", w.storedBytes())
		}
	})
}

func TestForgetLeavesTheNewestStateAndWhatIsHeld(t *testing.T) {
	inWorld(t, locking, func(t *testing.T, w *world) {
		for key, mode := range map[string]bucket.Mode{"strict": bucket.Compliance, "plain": bucket.Governance} {
			w.put(key, "1")
			w.lock(key, bucket.Lock{Mode: mode, Until: w.Now().Add(day)})
		}
		w.upkeep()
		old := w.moment()
		w.commit()
		from := w.moment()
		w.put("later", "1")
		w.commit()
		forget := func(f Forgetting, named, held int) {
			t.Helper()
			if got, err := Forget(t.Context(), w, f); err != nil || len(got.Commits) != named || got.Held != held {
				t.Fatalf("%+v names %d commits and leaves out %d: %v", f, len(got.Commits), got.Held, err)
			}
		}
		forget(Forgetting{DryRun: true}, 5, 2) // the claim, the start, and three more
		forget(Forgetting{Before: from}, 4, 2)
		w.showed(from, false, "plain=1 strict=1")
		forget(Forgetting{Before: from.Add(day), Locked: true}, 2, 1)
		forget(Forgetting{Locked: true}, 0, 1)
		w.showed(old, true, "strict=1")
		w.showed(w.moment(), false, "later=1 plain=1 strict=1")
	})
}
