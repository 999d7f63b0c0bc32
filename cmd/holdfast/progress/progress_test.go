package progress

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
)

func TestBarsEraseNoWarning(t *testing.T) {
	const upOneRow = "\x1b[1A"
	for name, next := range map[string]func(*Bar){"draw": (*Bar).draw, "close": (*Bar).Close} {
		for _, warns := range []bool{false, true} {
			var screen strings.Builder
			a := &cli.App{Err: &screen, Quiet: true, Caption: []string{"Backing up"}} // quiet, so only the test draws
			bars := Start(t.Context(), a, nil, nil)
			bars.draw()
			if warns {
				a.Warn("the mount does not answer")
			}
			next(bars)
			if erased := strings.Contains(screen.String(), upOneRow); erased == warns {
				t.Errorf("%s, with a warning %t: %q", name, warns, screen.String())
			}
		}
	}
}
