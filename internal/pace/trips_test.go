package pace

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func answerAfter(line *Trips, trip time.Duration) {
	ended := line.Ask()
	<-time.After(trip)
	ended(true)
}

func TestLimitsGrowOnlyWithSlowAnswersOrTooFew(t *testing.T) {
	const usual, quick = 3 * time.Second, 40 * time.Millisecond
	for name, c := range map[string]struct {
		before func(*Trips)
		want   time.Duration
	}{
		"no other machine is asked":  {func(*Trips) {}, usual},
		"none has answered":          {func(l *Trips) { l.Ask() }, usual + LongTrip},
		"a dead one among others":    {func(l *Trips) { answerAfter(l, quick); l.Ask() }, usual},
		"a dead one is needed":       {func(l *Trips) { answerAfter(l, quick); l.Ask(); l.Insist() }, usual + LongTrip},
		"it is needed no more":       {func(l *Trips) { answerAfter(l, quick); l.Ask(); l.Insist()() }, usual},
		"the first answer is late":   {func(l *Trips) { go answerAfter(l, LongTrip) }, time.Minute},
		"one is slow":                {func(l *Trips) { answerAfter(l, 2250*time.Millisecond); answerAfter(l, quick) }, 27 * time.Second},
		"one takes an hour":          {func(l *Trips) { answerAfter(l, time.Hour) }, time.Minute},
		"an open connection is slow": {func(l *Trips) { l.Follow(func() time.Duration { return 2250 * time.Millisecond }) }, 27 * time.Second},
		"one was slow long ago":      {func(l *Trips) { answerAfter(l, LongTrip); <-time.After(TripMemory) }, usual},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var line Trips
				c.before(&line)
				begun := time.Now()
				outer, cancel := Within(t.Context(), usual)
				defer cancel()
				inner, stop := Within(outer, time.Hour)
				defer stop()
				work, end := context.WithCancel(inner)
				defer end()
				line.Heed(work)
				waited := make(chan time.Duration)
				defer AfterFunc(work, usual, func() { waited <- time.Since(begun) })()
				<-work.Done()
				if took := <-waited; took != c.want {
					t.Errorf("the wait was %v, want %v", took, c.want)
				}
				if took := time.Since(begun); took != c.want {
					t.Errorf("the limit was %v, want %v", took, c.want)
				}
				for _, err := range []error{outer.Err(), inner.Err(), work.Err(), context.Cause(outer), context.Cause(work)} {
					if !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("it ended with %v", err)
					}
				}
			})
		})
	}
}

func TestALimitEndsWithItsParentsCause(t *testing.T) {
	why := errors.New("interrupted")
	parent, interrupt := context.WithCancelCause(t.Context())
	ctx, cancel := Within(parent, time.Hour)
	defer cancel()
	interrupt(why)
	if !errors.Is(ctx.Err(), context.Canceled) || !errors.Is(context.Cause(ctx), why) {
		t.Errorf("it ended with %v, because of %v", ctx.Err(), context.Cause(ctx))
	}
}

func TestOnlyMeasuredRoundTripsMakeALag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line Trips
		expect := func(want time.Duration) {
			t.Helper()
			if got := line.Lag(); got != want {
				t.Errorf("the lag is %v, want %v", got, want)
			}
		}
		line.Ask()
		expect(0)
		line.Note(usualTrip)
		expect(0)
		line.Note(usualTrip + time.Second)
		expect(2 * time.Second)
		<-time.After(TripMemory)
		expect(0)
	})
}

func TestADeadAddressGetsItsLongWaitOnceInAWhile(t *testing.T) {
	const usual = 3 * time.Second
	synctest.Test(t, func(t *testing.T) {
		var line Trips
		expect := func(address string, want time.Duration) {
			t.Helper()
			ctx, cancel := line.ForAnswer(t.Context(), usual)
			defer cancel()
			begun, ended := time.Now(), line.Dial(address)
			<-ctx.Done()
			ended(false)
			if took := time.Since(begun); took != want {
				t.Errorf("the dial of %s took %v, want %v", address, took, want)
			}
		}
		expect("dead", usual+LongTrip)
		again := time.After(vainMemory)
		expect("dead", usual)
		expect("other", usual+LongTrip)
		end := line.Insist()
		expect("dead", usual+LongTrip)
		end()
		expect("dead", usual)
		<-again
		expect("dead", usual+LongTrip)
	})
}
