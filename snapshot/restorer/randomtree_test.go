package restorer

import (
	"testing"

	"holdfast/snapshot/snapshottest"
)

// sameTree fails the test for everything in which two folders differ.
func sameTree(t testing.TB, want, got string) {
	t.Helper()
	snapshottest.Compare(t, snapshottest.Describe(t, want), snapshottest.Describe(t, got))
}
