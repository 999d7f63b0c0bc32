package snapshottest

import (
	"testing"

	"holdfast/snapshot"
)

// Matcher compiles patterns that must be valid.
func Matcher(t testing.TB, patterns ...string) *snapshot.Matcher {
	t.Helper()
	m, err := snapshot.NewMatcher(patterns, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}
