//go:build slow

package commandtest

import (
	"os"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/cmd/holdfast/root"
	"holdfast/internal/dev/effort"
)

// TestMain puts this test program on the PATH as holdfast.
func TestMain(m *testing.M) {
	effort.Patient()
	testscript.Main(inMemory{m}, map[string]func(){"holdfast": func() { os.Exit(root.Main()) }})
}

// inMemory keeps the tests' files in memory. The program itself must not parse the tests' flags.
type inMemory struct{ *testing.M }

func (m inMemory) Run() int {
	effort.InMemory()
	return m.M.Run()
}
