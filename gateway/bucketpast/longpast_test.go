//go:build slow

package bucketpast

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/seeded"
	"holdfast/ledger"
	"holdfast/vault/deletion/longpast"
)

func withLongPast(t *testing.T, test func(*testing.T, *world)) {
	inWorld(t, bucket.Settings{Locking: true, Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		w.rule = longpast.Default()
		test(t, w)
	})
}

// nextMonth goes to a time near the start of the next month.
func (w *world) nextMonth(offset time.Duration) {
	w.skip(longpast.Month(w.Now()).AddDate(0, 1, 0).Add(offset).Sub(w.Now()))
}

func (w *world) heldStates(want int) []tablestore.State {
	w.t.Helper()
	all, err := tablestore.HeldStates(w.t.Context(), w, w.Now())
	if w.check(err); len(all) != want {
		w.t.Fatalf("%d states are held, want %d", len(all), want)
	}
	return all
}

// expireAll leaves the held commits and the newest.
func (w *world) expireAll() {
	w.t.Helper()
	w.skip(time.Hour)
	newest, err := w.store.Commit(w.t.Context())
	w.check(err)
	w.memory.Release(func(e memvault.Entry) bool { return !e.HeldUntil.After(w.Now()) && e.Entry != newest.Entry })
}

func TestEachMonthsFirstStateOutlastsAThief(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		random := rand.New(rand.NewPCG(seeded.Seed(t), 1))
		w.upkeep()
		w.heldStates(0) // an empty table is not worth a hold
		const months = 16
		for i := range months {
			w.put("a", fmt.Sprint(i))
			if i > 0 {
				w.nextMonth(time.Duration(random.IntN(60_000)) * time.Millisecond)
			}
			w.upkeep()
			w.skip(time.Duration(random.IntN(2000)) * time.Millisecond)
			w.put("a", "junk")
			if w.commit(); random.IntN(3) == 0 {
				w.stop()
				w.start()
			}
			w.skip(time.Duration(2+random.IntN(20)) * day)
			w.upkeep()
			w.expireAll()
		}
		held := w.heldStates(14) // the last 13, and the first year's
		for _, s := range held {
			year, month, _ := s.At.UTC().Date()
			w.showed(s.At.Add(time.Second-1), false, fmt.Sprint("a=", 12*(year-2000)+int(month)-1))
			if yearly := s.HeldUntil.After(s.Time.AddDate(7, 0, 0)); yearly != (month == time.January) {
				t.Errorf("the state of %v is held until %v", s.At, s.HeldUntil)
			}
		}
		_, err := tablestore.OpenAt(t.Context(), w, held[3].At.Add(day), t.TempDir())
		early, ok := errors.AsType[*tablestore.TooEarlyError](err)
		if !ok || !early.Previous.Equal(held[3].At) || !early.Earliest.Equal(held[4].At) {
			t.Errorf("between %v and %v: %v", held[3].At, held[4].At, err)
		}
		_, err = w.Rewind(t.Context(), Rewinding{Bucket: shop, To: held[0].At})
		w.check(err)
		w.shows(w.store, "a=0")
	})
}

func TestANewWriterMakesItsOwnYearlyHold(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		w.put("a", "junk")
		w.upkeep()
		w.stop()
		w.nextMonth(0)
		w.Client = w.memory.Client(2)
		s, err := tablestore.Open(t.Context(), tablestore.Config{Ledger: w, Device: w.Device, Owner: w.memory.Owner, Dir: t.TempDir()})
		w.check(err)
		defer s.Close(context.Background())
		_, err = New(s, w).HoldLongPast(t.Context())
		w.check(err)
		if own := w.heldStates(2)[1]; own.HeldUntil.Before(own.Time.AddDate(7, 0, 0)) {
			t.Errorf("its state is held until %v", own.HeldUntil)
		}
	})
}

func TestHeldStatesOfOneSecondHaveTheirOwnTimes(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		w.nextMonth(time.Millisecond)
		for i := range 3 {
			w.put("a", fmt.Sprint(i))
			c, err := w.store.Commit(t.Context())
			w.check(errors.Join(err, w.Hold(t.Context(), c.Entry, w.Now().Add(day), false)))
		}
		w.expireAll()
		west := w.Now().In(time.FixedZone("", -5*3600))
		for i, s := range w.heldStates(3) {
			w.showed(s.At, false, fmt.Sprint("a=", i))
			if !means("2000-02", s, west) || means("2000-01", s, west) {
				t.Errorf("the state of %v is not February's", s.At)
			}
		}
	})
}

func TestExpirySparesAStateWhileItsHoldFails(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		w.put("a", "first")
		w.nextMonth(0)
		w.Intercept(func(method string, _ bool) error { return map[string]error{"Hold": memvault.ErrDown}[method] })
		for range 3 {
			if r, err := w.Upkeep(t.Context()); err == nil || r.NoLongPast == nil {
				t.Fatalf("no failure is reported: %+v", r)
			}
			w.skip(5 * day)
			w.put("a", "later")
			w.commit()
		}
		w.Intercept(nil)
		if r := w.upkeep(); r.Deleted.Commits == 0 {
			t.Error("expiry does not go on")
		}
		w.showed(w.heldStates(1)[0].At, false, "a=first")
	})
}

func TestAHeldStateGoesOnlyByNameAndIsNotReplaced(t *testing.T) {
	withLongPast(t, func(t *testing.T, w *world) {
		w.put("a", "junk")
		w.upkeep()
		state := w.heldStates(1)[0]
		named := Forgetting{States: []string{state.Entry.Hex()[:8]}}
		if _, err := Forget(t.Context(), w, named); !errors.Is(err, ErrNewest) {
			t.Fatal(err)
		}
		w.skip(day)
		w.lock("a", bucket.Lock{Hold: bucket.HoldOn})
		w.upkeep()
		w.expireAll()
		all, err := Forget(t.Context(), w, Forgetting{Locked: true, DryRun: true})
		if w.check(err); len(all.Staying) != 1 || slices.Contains(entries(all.Commits), state.Entry) {
			t.Errorf("an age names the held state: %+v", all)
		}
		if _, err := Forget(t.Context(), w, Forgetting{States: []string{"1990-03"}}); !errors.Is(err, tablestore.ErrNoState) {
			t.Error(err)
		}
		_, err = Forget(t.Context(), w, named)
		w.check(err)
		w.stop()
		w.start()
		w.upkeep()
		w.heldStates(0)
		if kept, _ := w.Holds(t.Context()); len(kept) != 1 {
			t.Errorf("%d holds are left, want that of the locked version", len(kept))
		}
	})
}

func TestHeldLogsAreCompactedOnlyBeforeANewHoldOrOnRequest(t *testing.T) {
	for _, asked := range []bool{false, true} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			w.rule = longpast.Default()
			w.put("small", "stays")
			w.put("large", noise(300<<10))
			w.upkeep()
			w.remove("large")
			w.commit()
			if r := w.upkeep(); r.Compacted.Logs > 0 {
				t.Fatal("a held log was copied")
			}
			compact := w.CompactHeld
			if !asked {
				w.nextMonth(-day)
				compact = w.compact
			}
			if done, err := compact(t.Context()); err != nil || done.Logs != 1 {
				t.Fatalf("asked %v: %+v, %v", asked, done, err)
			}
		})
	}
}

func FuzzLongPastSetting(f *testing.F) {
	f.Add([]byte(longpast.Default().Encode()))
	f.Add([]byte(longpast.Rule{}.Encode()))
	f.Add([]byte(longpast.Rule{Monthly: 1 << 30}.Encode()))
	f.Fuzz(func(t *testing.T, p []byte) {
		r, _ := longpast.Stated(ledger.Charter{V: ledger.CharterV2, LongPast: p})
		if again, ok := longpast.Stated(ledger.Charter{V: ledger.CharterV2, LongPast: r.Encode()}); !ok || again != r {
			t.Errorf("%+v reads back as %+v", r, again)
		}
	})
}
