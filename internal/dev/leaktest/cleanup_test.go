package leaktest

import (
	"runtime"
	"testing"
	"weak"
)

func TestCleanupKeepsNoMemory(t *testing.T) {
	var (
		ended  *testing.T
		memory weak.Pointer[[1024]byte]
		ran    bool
	)
	t.Run("owner", func(t *testing.T) {
		buffer := new([1024]byte)
		ended, memory = t, weak.Make(buffer)
		Cleanup(t, func() {
			clear(buffer[:])
			ran = true
		})
	})
	runtime.GC()
	if !ran {
		t.Error("the cleanup did not run")
	}
	if memory.Value() != nil {
		t.Error("a test that has ended still keeps the memory of its cleanup")
	}
	runtime.KeepAlive(ended) // as the parent of a parallel test does
}
