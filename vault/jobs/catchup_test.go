package jobs

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// laptop has a job that is due daily at 03:00, and is switched on at 08:00 after some days.
type laptop struct {
	t    *testing.T
	book Book
	sent []Result
}

func (l *laptop) tell(_ context.Context, s State) error {
	routes := map[string]func() error{"route": func() error { l.sent = append(l.sent, s.Result()); return nil }}
	return errors.Join(l.book.Tell(s, routes), l.book.TellRecovery(s, routes))
}

func (l *laptop) state() State {
	s, _ := l.book.State("shop", time.Now().UTC())
	return s
}

func (l *laptop) check() { must(l.t, l.tell(l.t.Context(), l.state())) }

func (l *laptop) run(result error) {
	_, _ = l.book.Record(l.t.Context(), l.state(), Recording{
		Counts: true, Work: func() error { return result }, Describe: plainFailure, Tell: l.tell, Warn: func(err error) { l.t.Error(err) },
	})
}

func (l *laptop) killRun() {
	run, err := l.book.Begin("shop", time.Now())
	must(l.t, errors.Join(err, run.lock.Close()))
}

func TestOnlyARunThatIsNotMadeUpForIsSent(t *testing.T) {
	for name, c := range map[string]struct {
		scheduler string
		days      time.Duration
		happens   func(*laptop)
		want      []Result
	}{
		"the run comes first":   {"none", 0, func(l *laptop) { l.run(nil); l.check() }, nil},
		"the check comes first": {"none", 0, func(l *laptop) { l.check(); l.check(); l.run(nil) }, nil},
		"after a weekend":       {"systemd", 2, func(l *laptop) { l.check(); l.run(nil) }, nil},
		"the late run fails":    {"systemd", 0, func(l *laptop) { l.check(); l.run(errors.New("no")) }, []Result{Failed}},
		"the timer is broken": {"systemd", 0, func(l *laptop) {
			l.check()
			time.Sleep(time.Hour)
			l.check()
			l.run(nil)
		}, []Result{Missed, OK}},
		"cron has left out two": {"cron", 1, (*laptop).check, []Result{Missed}},
		"yesterday's was killed": {"systemd", 0, func(l *laptop) {
			l.killRun()
			time.Sleep(24 * time.Hour)
			l.run(nil)
		}, []Result{Failed, OK}},
		"every morning": {"launchd", 0, func(l *laptop) {
			for range 30 {
				l.check()
				l.run(nil)
				time.Sleep(24 * time.Hour)
			}
		}, nil},
	} {
		synctest.Test(t, func(t *testing.T) { // it begins at midnight
			l := &laptop{t: t, book: OpenBook(t.TempDir())}
			must(t, l.book.SetTimer("shop", Timer{Schedule: scheduleOf(t, "3:00"), Scheduler: c.scheduler, Since: time.Now()}))
			time.Sleep((c.days*24 + 8) * time.Hour)
			if c.happens(l); !slices.Equal(l.sent, c.want) {
				t.Errorf("%s: sent %v, want %v", name, l.sent, c.want)
			}
		})
	}
}

func plainFailure(err error) Failure { return Failure{Text: err.Error()} }
