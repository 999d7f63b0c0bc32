//go:build slow

package jobcmd_test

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
	testscript.Main(m, map[string]func(){"holdfast": func() { os.Exit(root.Main()) }})
}
