package leaktest

import (
	"sync"
	"testing"
)

// Cleanup is t.Cleanup for a function that refers to much memory, such as a network or a session. The testing
// package keeps the cleanups of a parallel test until all tests have ended. sync.OnceFunc drops f after the call.
func Cleanup(t testing.TB, f func()) {
	t.Helper()
	t.Cleanup(sync.OnceFunc(f))
}
