//go:build slow

package recovercmd

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/internal/cli"
)

func TestFailingDiskGetsTheWholeCommand(t *testing.T) {
	var said strings.Builder
	long := strings.Repeat("d", 500)
	d := deadDisks{App: &cli.App{Err: &said, Args: []string{"recover", "--offline", "--from", long}}}
	if d.warnOfFailing("disk"); !strings.Contains(said.String(), "holdfast recover --offline --from "+long+" --copy-to DIR\n") {
		t.Error(said.String())
	}
}

func TestVerdictNamesUnfinishedSources(t *testing.T) {
	if got := (recoverable{unfinished: 1}).verdict(true, nil); !strings.Contains(got, "leaves out 1 unfinished source") {
		t.Error(got)
	}
}
