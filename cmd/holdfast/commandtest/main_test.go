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
// It does not call effort.InMemory, because holdfast takes every folder below /dev for one of the system.
func TestMain(m *testing.M) {
	effort.Patient()
	testscript.Main(m, map[string]func(){"holdfast": func() { os.Exit(root.Main()) }})
}
