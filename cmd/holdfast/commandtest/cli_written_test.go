//go:build slow

package commandtest

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
)

// fullDisk is standard output in a file that has no more room, or that is not open.
type fullDisk struct{ err error }

func (f fullDisk) Write([]byte) (int, error) {
	return 0, &os.PathError{Op: "write", Path: "/dev/stdout", Err: f.err}
}

// Who keeps the CIDs that put has printed, and lets go of the files, has to hear that they are
// not there. What the command itself has to say comes besides.
func TestCutResults(t *testing.T) {
	for _, json := range []bool{false, true} {
		for cause, cut := range map[error]bool{syscall.ENOSPC: true, syscall.EDQUOT: true, syscall.EBADF: false} {
			a, _, _ := clitest.New()
			a.JSON, a.Out = json, fullDisk{cause}
			if json {
				a.EmitDocument([]string{"bafkr4i"})
			} else {
				a.Printf("bafkr4i\n")
			}
			end := a.Written(snaps.ErrBelow, remedy.Stepf("look again"))
			if !errors.Is(end, snaps.ErrBelow) || errors.Is(end, cli.ErrCut) != cut {
				t.Errorf("%v: %v", cause, end)
			}
			end = a.Written(nil, remedy.Stepf("look again"))
			if cut != (end != nil) {
				t.Errorf("%v: %v", cause, end)
			}
			if cut && exit.Explain(end).Exit != exit.Full {
				t.Errorf("%v: %v", cause, end)
			}
		}
	}
}
