// Package race lets a test adapt to the race detector, which makes code several times slower.
// .ci/run full races every test of every package that starts goroutines, unless the test calls Skip.
// Only tests import it.
package race

import (
	"os"
	"testing"
)

// Skip skips the test under the race detector. It is for tests that are slow because of their
// size, and whose goroutines also meet in a smaller test.
func Skip(t testing.TB, reason string) {
	t.Helper()
	if Enabled && (reason != Sequential || os.Getenv("HOLDFAST_RACE") != "all") {
		t.Skip("not under the race detector:", reason)
	}
}

// Sequential is the reason for a test that runs one command after another on a network of its own.
// What runs at once inside a command is raced by the tests of its package that do not skip.
// With HOLDFAST_RACE=all, as in .ci/run race-all, these tests run too.
const Sequential = "it runs one command after another on its own network"
