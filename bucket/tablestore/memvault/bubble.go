package memvault

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// Bubble runs a test with synthetic time. No other test of the package may run meanwhile: package seal pools zstd
// coders, whose channels belong to the bubble in which they were made. Two collections empty the pools.
func Bubble(t *testing.T, test func(*testing.T)) {
	emptyPools := func() { runtime.GC(); runtime.GC() }
	emptyPools()
	defer emptyPools()
	synctest.Test(t, test)
}
