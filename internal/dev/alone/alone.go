// Package alone runs a test in a process of its own.
package alone

import (
	"os"
	"os/exec"
	"testing"
)

const variable = "HOLDFAST_TEST_ALONE"

// Run calls f in a new process that runs only this test. It is for tests that lower a limit of the
// process: the limit would also stop the log that go test keeps for its cache.
func Run(t *testing.T, f func()) {
	t.Helper()
	if os.Getenv(variable) == t.Name() {
		f()
		return
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), variable+"="+t.Name())
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
