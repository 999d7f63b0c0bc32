// Package effort sets how much work tests do. A plain go test leaves out slow variations of what other
// tests cover, and draws fewer random cases. With HOLDFAST_TESTS=all, as in .ci/run, everything runs.
// Only tests import it.
package effort

import (
	"os"
	"testing"

	"holdfast/internal/race"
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

// Pick returns full if All, and otherwise quick. Under the race detector, more rounds of the same show nothing new.
func Pick[T any](quick, full T) T {
	if All() && !race.Enabled {
		return full
	}
	return quick
}
