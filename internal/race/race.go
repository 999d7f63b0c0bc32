// Package race lets a test adapt to the race detector, which makes code several times slower.
// .ci/run races every test of every package that uses goroutines, unless the test calls Skip.
// Only tests import it.
package race

import "testing"

// Skip skips the test under the race detector. It is for tests that are slow because of their
// size, and whose goroutines also meet in a smaller test.
func Skip(t testing.TB, reason string) {
	t.Helper()
	if Enabled {
		t.Skip("not under the race detector:", reason)
	}
}
