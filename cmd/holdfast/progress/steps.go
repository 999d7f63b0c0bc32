package progress

import (
	"context"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/steps"
)

// stepsAfter is how long a step runs before it is shown. Those of a small vault never are.
const stepsAfter = 2 * time.Second

// WithSteps returns a context whose long steps each show a bar while they run. Status messages count bytes, so
// there are none for steps in JSON.
func WithSteps(ctx context.Context, a *cli.App) context.Context {
	if !a.ShowsStatus() {
		return ctx
	}
	return steps.With(ctx, func(s *steps.Step) func() { return showStep(ctx, a, s) })
}

func showStep(ctx context.Context, a *cli.App, s *steps.Step) (end func()) {
	started := make(chan *Bar, 1)
	timer := time.AfterFunc(stepsAfter, func() {
		started <- Start(ctx, a, []Stage{{Name: s.Name, Unit: s.Unit, Done: s.Done, Total: func() int64 { return s.Total }}}, nil)
	})
	return func() {
		if !timer.Stop() {
			(<-started).erase()
		}
	}
}
