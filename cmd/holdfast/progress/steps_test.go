//go:build slow

package progress

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/steps"
)

func TestOnlyLongStepsAreShown(t *testing.T) {
	defer notifyProgress(make(chan os.Signal, 1))() // the first request for a signal cannot be made in a bubble
	for name, c := range map[string]struct {
		json  bool
		lasts time.Duration
		want  string
	}{
		"short": {lasts: time.Second},
		"long":  {lasts: stepsAfter + PipeEvery + time.Second, want: "holdfast: renew  25%  300 / 1200 locks  0/s\n"},
		"JSON":  {json: true, lasts: time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			var screen strings.Builder
			step := steps.Begin(WithSteps(t.Context(), &cli.App{Out: &screen, Err: &screen, JSON: c.json}), "renew", "lock", 1200)
			step.Add(300)
			time.Sleep(c.lasts)
			if step.End(); screen.String() != c.want {
				t.Errorf("%s: %q", name, screen.String())
			}
		})
	}
}
