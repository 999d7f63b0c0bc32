package bg_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/bg"
)

func TestRoundsCallTheLoopsThatRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rounds, broken := &bg.Rounds{}, errors.New("broken")
		g := &bg.Group{}
		g.Inherit(bg.WithRounds(t.Context(), rounds))
		for _, name := range []string{"audit", "audit", "repair"} {
			g.Go(name, bg.NewLoop(name, time.Hour, func(context.Context) error { return broken }, bg.Log(slog.New(slog.DiscardHandler))).Run)
		}
		synctest.Wait()
		if called, err := rounds.Call(t.Context(), "audit"); called != 2 || !errors.Is(err, broken) {
			t.Errorf("%d loops were called: %v", called, err)
		}
		if err := g.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		if called, err := rounds.Call(t.Context(), "audit"); called != 0 || err != nil {
			t.Errorf("%d loops were called after their end: %v", called, err)
		}
	})
}
