package bg

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// chores is work that falls due at given times.
type chores struct {
	mu     sync.Mutex
	due    []time.Time
	done   []time.Time
	rounds int
}

func (c *chores) add(due time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.due = append(c.due, due)
	slices.SortFunc(c.due, time.Time.Compare)
}

func (c *chores) round(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.rounds++; len(c.due) > 0 && !c.due[0].After(time.Now()); c.due = c.due[1:] {
		c.done = append(c.done, time.Now())
	}
	return nil
}

func (c *chores) untilDue() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.due) == 0 {
		return LongestRest
	}
	return time.Until(c.due[0])
}

// The invariant: a resting loop does all work within one interval of when it falls due, as one that never rests.
func TestARestDelaysNoWork(t *testing.T) {
	for seed := range uint64(20) {
		synctest.Test(t, func(t *testing.T) {
			random, changes, work := rand.New(rand.NewPCG(seed, 0)), new(Changes), new(chores)
			var g Group
			g.Go("work", NewLoop("work", time.Second, work.round, RestsFor(changes, work.untilDue)).Run)
			someTime := func() time.Duration { return time.Duration(random.Int64N(int64(time.Second) << random.IntN(12))) }
			var due []time.Time
			for range 50 {
				time.Sleep(someTime())
				due = append(due, time.Now().Add(someTime()*time.Duration(random.IntN(2))))
				work.add(due[len(due)-1])
				changes.Report()
			}
			time.Sleep(time.Hour)
			if err := g.Close(t.Context()); err != nil || len(work.done) != len(due) || work.rounds > 4*len(due) {
				t.Fatalf("seed %d: %d rounds have done %d of %d chores: %v", seed, work.rounds, len(work.done), len(due), err)
			}
			slices.SortFunc(due, time.Time.Compare)
			for i, at := range due {
				if late := work.done[i].Sub(at); late > time.Second {
					t.Errorf("seed %d: chore %d was %v late", seed, i, late)
				}
			}
		})
	}
}

func TestWhenALoopRests(t *testing.T) {
	const never = 25 * 60
	for _, c := range []struct {
		name    string
		changes *Changes
		round   func(*Changes) error
		want    int
	}{
		{"nothing happens", new(Changes), func(*Changes) error { return nil }, 3},
		{"no change would be reported", nil, func(*Changes) error { return nil }, never},
		{"its rounds fail", new(Changes), func(*Changes) error { return errors.New("failed") }, never},
		{"something changes during each round", new(Changes), func(c *Changes) error { c.Report(); return nil }, never},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Minute+time.Second/2)
			defer cancel()
			rounds := 0
			round := func(context.Context) error { rounds++; return c.round(c.changes) }
			_ = NewLoop("count", time.Second, round, RestsWhile(c.changes, func() bool { return true }), Log(slog.New(slog.DiscardHandler))).Run(ctx)
			if rounds != c.want {
				t.Errorf("%s: %d rounds, want %d", c.name, rounds, c.want)
			}
		})
	}
}

func TestAJumpOfTheClockIsAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ahead time.Duration
		w := ClockWatch{Now: func() time.Time { return time.Now().Add(ahead) }, Changes: new(Changes)}
		w.Look()
		for i, step := range []struct {
			jump time.Duration
			want bool
		}{{0, false}, {time.Hour, true}, {0, false}, {-time.Second, true}, {leastJump / 2, false}, {leastJump / 2, true}} {
			changed := w.Changes.await()
			time.Sleep(time.Minute)
			ahead += step.jump
			w.Look()
			if reported := changed != w.Changes.await(); reported != step.want {
				t.Errorf("step %d: reported: %v", i, reported)
			}
		}
	})
}
