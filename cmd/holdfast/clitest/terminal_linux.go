package clitest

import (
	"os"
	"testing"

	"holdfast/internal/dev/ptytest"
)

// NewTerminal returns both ends of a terminal of the system.
func NewTerminal(t *testing.T) (screen, program *os.File) {
	t.Helper()
	screen, program, err := ptytest.Open()
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { program.Close(); screen.Close() })
	return screen, program
}
