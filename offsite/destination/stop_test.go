package destination

import (
	"context"
	"errors"
	"sync"
	"testing"
)

func TestStopEndsTheWorkingAndTheWaitingRun(t *testing.T) {
	b := Book{dir: t.TempDir()}
	var runs sync.WaitGroup
	start := func(queued, working func()) {
		runs.Go(func() {
			ctx, unwatch := b.Stoppable(t.Context())
			defer unwatch()
			if end, err := b.Background(ctx, queued); err == nil {
				defer end()
				working()
				<-ctx.Done()
			}
			if cause := context.Cause(ctx); !errors.Is(cause, ErrStopped) {
				t.Errorf("a run has ended with %v", cause)
			}
		})
	}
	ready := make(chan bool)
	start(func() {}, func() { ready <- true })
	<-ready
	start(func() { ready <- true }, func() {})
	<-ready
	if err := b.Stop(t.Context()); err != nil || b.isRunning() {
		t.Errorf("stop: %v; still running: %v", err, b.isRunning())
	}
	runs.Wait()

	later, end := b.Stoppable(t.Context())
	end()
	if errors.Is(context.Cause(later), ErrStopped) {
		t.Error("a later run was stopped too")
	}
}
