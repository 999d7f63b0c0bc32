package jobs

import (
	"errors"
	"testing"
	"time"
)

func TestAJobIsRetriedOnceBeforeEachTurn(t *testing.T) {
	book, start := OpenBook(t.TempDir()), time.Date(2027, 3, 1, 3, 30, 0, 0, time.UTC)
	nightly, err := ParseSchedule("daily 03:30")
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	must(err, book.SetTimer("shop", Timer{Schedule: nightly, Scheduler: "cron", Since: start.Add(-time.Hour)}))
	at := func(hour int) State {
		s, _ := book.State("shop", start.Add(time.Duration(hour)*time.Hour))
		return s
	}
	const tooFew = "too few nodes"
	run := func(hour int, failure string) {
		r, err := book.Begin("shop", at(hour).Now)
		must(err)
		if book.MayRetry(at(hour)) {
			t.Errorf("hour %d: a job that runs may be retried", hour)
		}
		_, err = r.End(at(hour).Now.Add(time.Minute), failure)
		if must(err); failure == tooFew {
			must(book.AllowRetry(at(hour)))
		}
	}
	want := func(hour int, may bool, why string) {
		t.Helper()
		if book.MayRetry(at(hour)) != may {
			t.Errorf("hour %d: want %t, since %s", hour, may, why)
		}
	}

	run(0, tooFew)
	want(1, true, "too few nodes have answered")
	want(24, false, "its next turn has come")
	must(book.TakeRetry(at(2)))
	want(2, false, "the retry is starting")
	run(2, tooFew)
	want(3, false, "it has had its retry")

	run(24, tooFew)
	want(25, true, "each turn has its own")
	run(26, "a hook has failed")
	want(27, false, "a later run has failed for another reason")

	run(48, tooFew)
	run(49, "")
	want(50, false, "a later run has succeeded")

	run(72, tooFew)
	must(book.SetTimer("shop", Timer{Schedule: nightly, Scheduler: "none", Since: start}))
	want(73, false, "another program starts it")
}
