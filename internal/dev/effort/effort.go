// Package effort sets how much work tests do. A plain go test leaves out slow variations of what other
// tests cover, and draws fewer random cases. With HOLDFAST_TESTS=all, as in .ci/run, everything runs.
// Only tests import it.
package effort

import (
	"os"
	"testing"

	"holdfast/internal/dev/race"
)

// All reports whether every test runs, at its full size.
func All() bool { return os.Getenv("HOLDFAST_TESTS") == "all" }

// Slow skips a test unless All.
func Slow(t testing.TB) {
	t.Helper()
	if !All() {
		t.Skip("slow: runs with HOLDFAST_TESTS=all")
	}
}

// Patient makes the program and the library wait for every node, unless the environment says otherwise. On a
// starved machine a healthy node could be taken for one that hangs. A TestMain calls it, also where it is the program.
func Patient() {
	if os.Getenv("HOLDFAST_GRACE") == "" {
		_ = os.Setenv("HOLDFAST_GRACE", "off") // the name is valid
	}
}

// Pick returns full if All, and otherwise quick. Under the race detector, more rounds of the same show nothing new.
func Pick[T any](quick, full T) T {
	if All() && !race.Enabled {
		return full
	}
	return quick
}
