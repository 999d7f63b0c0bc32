//go:build slow

package ownstore

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/dev/seeded"
)

// A store never sleeps with work left or soon after a use, has its upkeep about daily, and wakes by itself only for that.
func TestWhenAStoreSleeps(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for _, usedOneIn := range []int{20, 1000, 1 << 30} {
		synctest.Test(t, func(t *testing.T) {
			rule := &sleeper{doze: bg.NewDoze(), started: time.Now()}
			used, slept, wasAsleep := time.Now(), time.Time{}, false
			for range 10 * 24 * 60 {
				time.Sleep(time.Minute)
				hasWork, hadUpkeep := random.IntN(usedOneIn) == 0, !rule.upkeep.IsZero()
				if hasWork {
					used = time.Now()
				}
				isAsleep := rule.look(hasWork)
				isFree := time.Since(used) >= sleepAfter && time.Since(rule.upkeep) >= upkeepFor+sleepAfter
				wakesItself := wasAsleep && !isAsleep && !hasWork
				switch {
				case isAsleep && time.Since(used) < sleepAfter, !isAsleep && isFree:
					t.Fatalf("asleep: %t, %v after a use", isAsleep, time.Since(used))
				case wakesItself && hadUpkeep && time.Since(slept) < checkEvery:
					t.Fatalf("it wakes by itself after %v", time.Since(slept))
				case hadUpkeep && time.Since(rule.upkeep) > upkeepEvery+longestSleep+time.Hour:
					t.Fatalf("no upkeep for %v", time.Since(rule.upkeep))
				}
				if isAsleep && !wasAsleep {
					slept = time.Now()
				}
				wasAsleep = isAsleep
			}
		})
	}
}

func TestACheckWakesAStoreDailyAndForNews(t *testing.T) {
	s := Store{Home: t.TempDir()}
	p, err := s.Apply(t.Context(), []string{t.TempDir()})
	must(t, err)
	network := p.Layout.Network()
	want := func(isSpared bool, when string) {
		t.Helper()
		if s.SparesCheck("jobs", network) != isSpared {
			t.Errorf("%s, spared is not %t", when, isSpared)
		}
	}
	s.NoteCheck("jobs", network, time.Now().Add(-23*time.Hour))
	want(false, "while the store is awake")
	wake, err := s.lock(t.Context(), asleepLock, 0)
	must(t, err)
	defer wake()
	want(true, "after 23 hours")
	s.NoteCheck("jobs", network, time.Now().Add(-25*time.Hour))
	want(false, "after 25 hours")
	s.NoteCheck("jobs", network, time.Now().Add(-time.Hour))
	s.noteNews()
	want(false, "after a request")
}
