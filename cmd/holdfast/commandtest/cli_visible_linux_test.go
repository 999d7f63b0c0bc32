//go:build slow

package commandtest

import (
	"bufio"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
)

// Names of files are as harmless as everything else, once they are for a person.
func TestFileNamesOnATerminal(t *testing.T) {
	screen, program := clitest.NewTerminal(t)
	a := &cli.App{Out: program, Err: program}
	a.Printf("%s\n", cli.FileName("a\x1b[2J\nb"))
	if err := a.PrintFile("key: \u202e\n"); err != nil {
		t.Fatal(err)
	}
	read := bufio.NewReader(screen)
	for _, want := range []string{`a\x1b[2J\nb` + "\r\n", `key: \u202e` + "\r\n"} {
		if line, err := read.ReadString('\n'); err != nil || line != want {
			t.Errorf("%q, not %q: %v", line, want, err)
		}
	}
}
