package progress

import (
	"bufio"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/ptytest"
)

func TestBarsEraseNothingOfAnotherProgram(t *testing.T) {
	for _, isShared := range []bool{false, true} {
		screen, program, err := ptytest.Open()
		if err != nil {
			t.Skip(err)
		}
		defer screen.Close()
		defer program.Close()
		a := &cli.App{Err: program, Quiet: true} // quiet, so only the test shows
		if isShared {
			a.ForStep("").ShareTerminal()
		}
		none := func() int64 { return 0 }
		bars := Start(t.Context(), a, []Stage{{Name: "read", Done: none, Total: none}}, nil)
		bars.Show()
		fmt.Fprint(program, "Password: ")
		bars.Show()
		bars.Close()
		fmt.Fprint(program, "$")
		shown, err := bufio.NewReader(screen).ReadString('$')
		isUntouched := shown == "Password: $"
		if err != nil || isUntouched != isShared || strings.Contains(shown, "\x1b[1A") == isShared {
			t.Errorf("shared %t: %q, %v", isShared, shown, err)
		}
	}
}
