//go:build slow

package bucketpast

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/bucket/tablestore/memvault"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/vault/deletion/longpast"
)

// The invariant of the month's hold: after all expiry, the held states still have the table as it was before the
// month's first change. Unless commits fail then, one of them is that table, and shows it at its listed time from the
// start. No write waits for a hold, and none waits over ten seconds for a commit.
func TestTheHeldStateIsTheOneBeforeTheMonthsFirstChange(t *testing.T) {
	effort.Slow(t)
	for i := range uint64(30) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
				s := turnStory{world: w, random: rand.New(rand.NewPCG(seeded.Seed(t), i)), device: 1}
				w.rule = longpast.Default()
				w.check(w.store.Update(t.Context(), func(tx table.Tx) error {
					_, err := bucket.Create(tx, roots.Bucket, bucket.Settings{})
					return err
				}))
				w.put("first", "object")
				w.upkeep()
				for range 3 {
					s.turn()
				}
			})
		})
	}
}

// turnStory plays random turns of the month.
type turnStory struct {
	*world
	random *rand.Rand
	device byte
	writes int
}

// pick plays one of some named events.
func (s *turnStory) pick(events ...turnEvent) string {
	e := events[s.random.IntN(len(events))]
	s.t.Log(s.Now().UTC().Format(time.StampMilli), e.name)
	e.play()
	return e.name
}

type turnEvent struct {
	name string
	play func()
}

func (s *turnStory) turn() {
	month := longpast.Month(s.Now()).AddDate(0, 1, 0)
	s.prepare()
	s.skip(month.Add(-2 * time.Second).Sub(s.Now()))
	s.write()
	want := s.rows(s.store)
	pass := func() { s.skip(2*time.Second + time.Duration(s.random.IntN(3))*time.Hour) }
	var trouble string
	s.pick(
		turnEvent{"idle", pass},
		turnEvent{"off", func() { s.stop(); pass(); s.start() }},
		turnEvent{"crashed", func() { s.crash(); pass(); s.succeed() }},
		turnEvent{"traffic", func() {
			trouble = s.hinder()
			for s.Now().Before(month) {
				s.write()
				want = s.rows(s.store)
				time.Sleep(time.Duration(1+s.random.IntN(700)) * time.Millisecond)
				if s.random.IntN(4) == 0 {
					go s.store.Commit(s.t.Context()) // it may be under way at midnight
				}
			}
		}},
	)
	if trouble == "" {
		trouble = s.hinder()
	}
	commitsWork := trouble == "all works" || trouble == "holds fail" || trouble == "holds hang"
	s.harm(commitsWork)
	s.pick(
		turnEvent{"goes on", func() { s.Intercept(nil); time.Sleep(10 * time.Minute) }},
		turnEvent{"dies", func() { s.crash(); s.succeed() }},
		turnEvent{"fails for days", s.failForDays},
	)
	s.upkeep()
	s.judge(month, want, commitsWork)
	s.expireAll()
	s.judge(month, want, commitsWork)
}

// prepare stores what the month's first change may take.
func (s *turnStory) prepare() {
	s.edit(func(e *bucket.Editor) error {
		e.SetDocument(bucket.Lifecycle, []byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status>`+
			`<Filter><Prefix>old</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`))
		return nil
	})
	s.put("old", "expires")
	s.check(bucket.PutMany(s.t.Context(), s.store, roots.Bucket, []bucket.Item{{Key: "pin", Content: []byte("root")}}))
	s.commit()
}

func (s *turnStory) write() {
	s.writes++
	s.put("invoice", fmt.Sprint(s.writes))
}

// hinder lets one kind of call to the members fail or take long.
func (s *turnStory) hinder() string {
	on := func(method string, delay time.Duration, err error) func() {
		return func() {
			s.Intercept(func(called string, done bool) error {
				if called != method || done {
					return nil
				}
				time.Sleep(delay)
				return err
			})
		}
	}
	return s.pick(
		turnEvent{"all works", func() {}},
		turnEvent{"holds fail", on("Hold", 0, memvault.ErrDown)},
		turnEvent{"holds hang", on("Hold", time.Minute, memvault.ErrDown)},
		turnEvent{"commits fail", on("Commit", 0, memvault.ErrDown)},
		turnEvent{"commits are slow", on("Commit", 25*time.Second, nil)},
		turnEvent{"members are away", on("Sync", 0, memvault.ErrDown)},
	)
}

// harm makes the month's first change, perhaps beside the keeper's look.
func (s *turnStory) harm(commitsWork bool) {
	ctx, looked, began := s.t.Context(), make(chan struct{}), time.Now()
	go func(k *Keeper, looks bool) {
		defer close(looked)
		if looks {
			_, _ = k.HoldLongPast(ctx) // it may be hindered
		}
	}(s.Keeper, s.random.IntN(2) == 0)
	s.pick(
		turnEvent{"deletion", func() { s.remove("invoice") }},
		turnEvent{"unpin", func() {
			s.check(bucket.Update(ctx, s.store, roots.Bucket, func(e *bucket.Editor) error {
				_, err := e.Delete(bucket.Deletion{Key: "pin"})
				return err
			}))
		}},
		turnEvent{"lifecycle", func() {
			if n, err := bucket.Expire(ctx, s.store, s.Now()); err != nil || n != 1 {
				s.t.Fatalf("%d objects have expired: %v", n, err)
			}
		}},
	)
	if waited := time.Since(began); waited > 11*time.Second || commitsWork && waited > 3*time.Second {
		s.t.Errorf("the first change has waited for %v", waited)
	}
	s.put("invoice", "junk")
	<-looked
}

func (s *turnStory) crash() {
	s.CrashAfter(0)
	_ = s.store.Close(s.t.Context()) // its last commit fails
	time.Sleep(time.Minute)          // of synthetic time, in which hindered calls end
	s.stop = func() {}
}

// succeed starts a writer in place of one that has crashed.
func (s *turnStory) succeed() {
	c := tablestore.Config{Dir: s.t.TempDir()}
	s.pick(
		turnEvent{"restart", func() {}},
		turnEvent{"standby", func() { c.Standby = true }},
		turnEvent{"takeover", func() { s.device++; c.Owner = s.memory.Owner }},
	)
	s.Client = s.memory.Client(s.device)
	s.startWith(c)
	for !s.store.State().Writable {
		time.Sleep(100 * time.Millisecond)
	}
}

// failForDays lets expiry run while no hold can be made.
func (s *turnStory) failForDays() {
	s.Intercept(func(method string, _ bool) error { return map[string]error{"Hold": memvault.ErrDown}[method] })
	time.Sleep(10 * time.Minute)
	for range 2 {
		s.skip(4 * day)
		s.write()
		s.commit()
		if r, _ := s.Upkeep(s.t.Context()); r.NotFreed != nil {
			s.t.Fatal(r.NotFreed)
		}
	}
	s.Intercept(nil)
}

// rows returns the rows of all buckets, and reads their content.
func (s *turnStory) rows(r table.Reader) string {
	var all bytes.Buffer
	buckets := bucket.Prefix("")[:1]
	for row, err := range tablestore.Paged(s.t.Context(), r).Scan(buckets) {
		if s.check(err); !bytes.HasPrefix(row.Key, buckets) {
			break
		}
		fmt.Fprintf(&all, "%q %x ", row.Key, row.Value)
		s.check(r.Read(s.t.Context(), row.Chunks, func(_ int, plain []byte) error { all.Write(plain); return nil }))
	}
	return all.String()
}

func (s *turnStory) judge(month time.Time, want string, commitsWork bool) {
	s.t.Helper()
	shows := func(at time.Time) bool {
		past, err := tablestore.OpenAt(s.t.Context(), s, at, s.t.TempDir())
		if errors.As(err, new(*tablestore.TooEarlyError)) {
			return false
		}
		s.check(err)
		defer past.Close()
		return s.rows(past) == want
	}
	held, err := tablestore.HeldStates(context.Background(), s, s.Now())
	s.check(err)
	listed := slices.ContainsFunc(held, func(h tablestore.State) bool {
		return !h.At.Before(month) && shows(h.At) && shows(h.At.Add(time.Second-1)) // commands take the end of a second
	})
	if !listed && (commitsWork || !shows(month.Add(-time.Millisecond))) {
		s.t.Fatalf("the table of %v is in none of %d held states", month, len(held))
	}
}
