package progress

import (
	"bufio"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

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

func TestProgressLeavesTheUnfinishedLineOfAnotherProgram(t *testing.T) {
	const columns = 50
	screen, program, err := ptytest.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	defer program.Close()
	if err := unix.IoctlSetWinsize(int(program.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}); err != nil {
		t.Fatal(err)
	}
	a := &cli.App{Err: program, Quiet: true} // quiet, so only the test shows
	a.ShareTerminal()
	one := func() int64 { return 1 }
	bars := Start(t.Context(), a, []Stage{{Name: "read", Done: one, Total: one}}, nil)
	defer bars.Close()
	lines := bufio.NewReader(screen)
	for name, show := range map[string]func(){
		"line": bars.printLine, "bars": bars.draw, "note": func() { bars.Above(func() { fmt.Fprintln(program, "note") }) },
	} {
		bars.drawn = nil
		fmt.Fprint(program, "Password: ")
		show()
		shown, err := lines.ReadString('\n')
		if err != nil || !strings.HasPrefix(shown, "Password: "+strings.Repeat(" ", columns)+"\r") {
			t.Errorf("%s: %q, %v", name, shown, err)
		}
	}
}
