package logstore

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"holdfast/internal/dev/seeded"
	"holdfast/store/logs"
)

// withLog runs a test in synthetic time, on a log that has the byte "a".
func withLog(t *testing.T, test func(t *testing.T, f *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.config.GapWait = GapWait
		must(t, f.add(logNumber(1), 0, "a"))
		test(t, f)
	})
}

// arrive returns when an append is answered, or waits for its predecessor.
func (f *fixture) arrive(n logs.Name, offset int, text string, admit Admit) <-chan error {
	answer := make(chan error, 1)
	go func() { answer <- f.Extend(f.t.Context(), theVault, appending(n, offset, []byte(text)), admit) }()
	synctest.Wait()
	return answer
}

func (f *fixture) hasAfterRestart(want string) {
	f.t.Helper()
	before := f.summary()
	f.reopen()
	if got, err := f.read(logNumber(1)); got != want || f.summary() != before {
		f.t.Errorf("the log has %q, want %q: %v\nbefore: %s\nafter: %s", got, want, err, before, f.summary())
	}
}

func TestAppendsThatOvertookShareOneWrite(t *testing.T) {
	withLog(t, func(t *testing.T, f *fixture) {
		var writes []int64
		admit := func(more Load) error {
			writes = append(writes, more.Bytes)
			return nil
		}
		otherLog := f.arrive(logNumber(2), 2, "x", admit)
		behindGap := f.arrive(logNumber(1), 5, "f", admit)
		d := f.arrive(logNumber(1), 3, "d", admit)
		c := f.arrive(logNumber(1), 2, "c", admit)
		differing := f.arrive(logNumber(1), 2, "C", admit)
		b := f.arrive(logNumber(1), 1, "b", admit)
		must(t, errors.Join(<-b, <-c, <-d))
		for i, err := range []error{<-otherLog, <-behindGap, <-differing} {
			if !errors.Is(err, logs.ErrDiverged) {
				t.Errorf("wrong append %d got %v", i, err)
			}
		}
		if !slices.Equal(writes, []int64{3}) {
			t.Errorf("writes of %v bytes, want one of 3", writes)
		}
		f.hasAfterRestart("abcd")
	})
}

func TestAGroupWithoutRoomIsJudgedOneByOne(t *testing.T) {
	withLog(t, func(t *testing.T, f *fixture) {
		f.limits.lane.Bytes = 2
		c := f.arrive(logNumber(1), 2, "c", admitAll)
		must(t, f.add(logNumber(1), 1, "b"))
		if err := <-c; !errors.Is(err, logs.ErrFull) {
			t.Errorf("the append without room got %v", err)
		}
		f.hasAfterRestart("ab")
	})
}

func TestAFenceRefusesWaitingAppends(t *testing.T) {
	withLog(t, func(t *testing.T, f *fixture) {
		c := f.arrive(logNumber(1), 2, "c", admitAll)
		must(t, f.Fence(theVault, Fence{Lane: theLane, Epoch: 1}))
		for _, err := range []error{f.add(logNumber(1), 1, "b"), <-c} {
			if !errors.Is(err, logs.ErrFenced) {
				t.Errorf("an append after the fence got %v", err)
			}
		}
		f.hasAfterRestart("a")
	})
}

// In any order of appends, their repetitions and a fence, the log has every acknowledged byte when the fence is answered.
func TestGroupsRaceWithAFence(t *testing.T) {
	const text = "abcdefghijkl"
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 100 {
		withLog(t, func(t *testing.T, f *fixture) {
			var calls sync.WaitGroup
			var fenced string
			answers := make([]error, 3*len(text))
			for _, i := range random.Perm(len(answers) + 1) {
				calls.Go(func() {
					if at := i % len(text); i < len(answers) {
						answers[i] = f.add(logNumber(1), at, text[at:at+1])
					} else if f.Fence(theVault, Fence{Lane: theLane, Epoch: 1}) == nil {
						fenced, _ = f.read(logNumber(1)) // it is compared below
					}
				})
			}
			calls.Wait()
			for i, err := range answers {
				if upTo := text[:i%len(text)+1]; err == nil && !strings.HasPrefix(fenced, upTo) {
					t.Errorf("%q was acknowledged, and the fenced log has %q", upTo, fenced)
				}
			}
			f.hasAfterRestart(fenced)
		})
	}
}
