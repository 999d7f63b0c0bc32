package stall

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func after(d time.Duration) func() (int, error) {
	return func() (int, error) { time.Sleep(d); return 1, nil }
}

func TestACallHasItsLimitAndThenTheMountFailsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWatch(Limit)
		nas, disk := w.Mount("nas"), w.Mount("disk")
		if got, err := Call(nas, after(Limit-time.Second)); got != 1 || err != nil {
			t.Fatalf("a slow call: %d, %v", got, err)
		}
		begun, released := time.Now(), make(chan int)
		if _, err := Open(nas, after(time.Hour), func(n int) { released <- n }); !errors.Is(err, ErrNoAnswer) {
			t.Fatal(err)
		}
		_, err := Call(nas, func() (int, error) { t.Error("a stalled mount was called"); return 0, nil })
		Close(nas, func() { time.Sleep(time.Minute) })
		if !errors.Is(err, ErrNoAnswer) || time.Since(begun) != Limit {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}
		if !Ask(disk, func() bool { return true }) || !slices.Equal(w.Stalled(), []string{"nas"}) {
			t.Errorf("stalled: %q", w.Stalled())
		}
		if <-released != 1 {
			t.Error("the late result was not released")
		}
	})
}

func TestHurryEndsTheWaitAndSparesAMountThatAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, begun := NewWatch(Limit), time.Now()
		time.AfterFunc(5*time.Second, w.Hurry)
		if _, err := Call(w.Mount("nas"), after(time.Hour)); err == nil || time.Since(begun) != 5*time.Second+hurriedLimit {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}
		if _, err := Call(w.Mount("disk"), after(hurriedLimit/2)); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Hour)
	})
}

func TestWorkLastsWhileTheMountAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewWatch(Limit).Mount("nas")
		if _, err := Work(m, after(10*Limit), nil, func() {}); err != nil {
			t.Fatal(err)
		}
		if _, err := Work(m, after(10*Limit), nil, func() { time.Sleep(2 * Limit) }); !errors.Is(err, ErrNoAnswer) {
			t.Error(err)
		}
		time.Sleep(10 * Limit)
	})
}

func TestASlowCallIsAwaitedWhileItsMountAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewWatch(Limit).Probed("cloud", func() bool { return true })
		for range 2 * maxMissed {
			if _, err := Call(m, after(slowRounds*Limit-time.Second)); err != nil || m.HasHung() {
				t.Fatal(err)
			}
		}
		begun := time.Now()
		if _, err := Call(m, after(time.Hour)); err == nil || time.Since(begun) != slowRounds*Limit || m.Err() != nil {
			t.Errorf("after %v: %v; the mount: %v", time.Since(begun), err, m.Err())
		}
		time.Sleep(time.Hour)
	})
}

func TestAMountThatAnswersOnlyFromItsCacheIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWatch(Limit)
		m := w.Probed("share", func() bool { return true })
		miss := func(calls int) {
			for range calls {
				Call(m, after(0))
				Call(m, after(time.Hour))
			}
		}
		miss(maxMissed - 1)
		m.Delivered()
		if miss(maxMissed - 1); m.Err() != nil {
			t.Fatal("the calls were not in a row")
		}
		if miss(1); m.Err() == nil || !slices.Equal(w.Stalled(), []string{"share"}) {
			t.Errorf("stalled: %q, %v", w.Stalled(), m.Err())
		}
		time.Sleep(time.Hour)
	})
}

func TestAProbeExtendsNoWaitUnlessItSucceedsInTime(t *testing.T) {
	for name, c := range map[string]struct {
		probe       func() bool
		hurry, want time.Duration
	}{
		"it hangs":   {func() bool { time.Sleep(time.Hour); return true }, time.Hour, Limit},
		"it fails":   {func() bool { return false }, time.Hour, Limit},
		"in a hurry": {func() bool { return true }, 100 * time.Second, 100*time.Second + hurriedLimit},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, begun := NewWatch(Limit), time.Now()
			time.AfterFunc(c.hurry, w.Hurry)
			m := w.Probed("nas", c.probe)
			if _, err := Call(m, after(time.Hour)); err == nil || m.Err() == nil || time.Since(begun) != c.want {
				t.Errorf("%s: after %v: %v", name, time.Since(begun), err)
			}
			time.Sleep(2 * time.Hour)
		})
	}
}
