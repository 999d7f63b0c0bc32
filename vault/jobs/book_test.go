package jobs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// hour counts from the beginning of a Monday, the first of its month.
func hour(n int) time.Time { return time.Date(2026, 6, 1, n, 0, 0, 0, time.UTC) }

func scheduleOf(t *testing.T, text string) Schedule {
	t.Helper()
	s, err := ParseSchedule(text)
	must(t, err)
	return s
}

func TestNext(t *testing.T) {
	for text, want := range map[string]int{"hourly": 4, "every 6h": 6, "Daily at 03:00": 27, "Friday–Mon 2:00": 98, "monthly 1 3:00": 723} {
		if got := scheduleOf(t, text).Next(hour(3)); !got.Equal(hour(want)) {
			t.Errorf("%s: %v", text, got)
		}
	}
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip(err)
	}
	if got := scheduleOf(t, "2:30").Next(time.Date(2026, 10, 25, 0, 30, 1, 0, time.UTC).In(berlin)); got.Day() != 26 {
		t.Errorf("due twice when summer time ends: %v", got)
	}
}

func TestResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := OpenBook(t.TempDir())
		expect := func(at int, want Result) {
			t.Helper()
			if s := b.Look(hour(at))[0]; s.Result() != want {
				t.Fatalf("%s, want %s: %+v", s.Result(), want, s)
			}
		}
		for _, since := range []int{0, 5} {
			must(t, b.SetTimer("a", Timer{Schedule: scheduleOf(t, "3:00"), Since: hour(since)}))
			expect(4, Waiting)
			expect(5, Missed)
		}
		run, err := b.Begin("a", hour(5))
		must(t, err)
		if _, err := b.Begin("a", hour(6)); !errors.Is(err, ErrRunning) {
			t.Fatal(err)
		}
		expect(6, Running)
		expect(29, Missed)
		must(t, run.lock.Close()) // killed
		expect(6, Failed)
		run, err = b.Begin("a", hour(27))
		must(t, err)
		expect(27, Failed)
		_, err = run.End(hour(28), "")
		must(t, err)
		expect(52, OK)
		expect(53, Missed)
		expect(10, Missed) // the clock was ahead
		must(t, os.WriteFile(filepath.Join(b.dir, "a", runsFile), nil, 0o600))
		expect(30, Unknown)
	})
}

func TestAlarmIsRetriedAndRepeatedDaily(t *testing.T) {
	b, good, bad := OpenBook(t.TempDir()), 0, 0
	routes := map[string]func() error{"good": func() error { good++; return nil }, "bad": func() error { bad++; return os.ErrClosed }}
	for _, at := range []int{1, 2, 24, 25} {
		if b.Tell(State{Name: "a", Now: hour(at), Runs: Runs{Ended: hour(1), Error: "no"}}, routes) == nil {
			t.Error("a failed route is not reported")
		}
	}
	if good != 2 || bad != 4 {
		t.Error(good, bad)
	}
}

func TestOneNameInTwoFiles(t *testing.T) {
	b := OpenBook(t.TempDir())
	must(t, b.SetSetup("a", Setup{File: "book.go"}))
	must(t, b.CheckName(Job{Name: "a", File: "./book.go"}))
	if err := b.CheckName(Job{Name: "a", File: "job.go"}); !errors.Is(err, ErrNameTaken) {
		t.Error(err)
	}
}
