package bg

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestADozeHoldsTimersButNoTriggers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rounds atomic.Int64
		doze := NewDoze()
		ctx, cancel := context.WithCancel(WithRounds(t.Context(), &Rounds{Doze: doze}))
		defer cancel()
		l := NewLoop("count", time.Minute, func(context.Context) error { rounds.Add(1); return nil })
		go l.Run(ctx)
		for _, step := range []struct {
			what string
			do   func()
			want int64
		}{
			{"a sleep right after a use", func() { doze.SleepAfter(time.Second); time.Sleep(90 * time.Second) }, 1},
			{"an hour asleep", func() { doze.SleepAfter(time.Second); time.Sleep(time.Hour) }, 1},
			{"a trigger", l.Trigger, 2},
			{"another hour", func() { time.Sleep(time.Hour) }, 2},
			{"a use", doze.Use, 3},
			{"two minutes awake", func() { time.Sleep(2 * time.Minute) }, 5},
		} {
			step.do()
			synctest.Wait()
			if got := rounds.Load(); got != step.want {
				t.Fatalf("%d rounds after %s, want %d", got, step.what, step.want)
			}
		}
	})
}
