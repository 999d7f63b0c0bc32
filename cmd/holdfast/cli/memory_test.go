//go:build slow

package cli

import (
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"
)

// A node that keeps more than its least limit gets room beyond that, and gives it back. GOMEMLIMIT overrides both.
func TestMemoryLimitFollowsWhatIsKept(t *testing.T) {
	t.Setenv("GOGC", "100")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	limit := func() int64 {
		runtime.GC()
		time.Sleep(time.Minute)
		return debug.SetMemoryLimit(-1)
	}
	synctest.Test(t, func(t *testing.T) {
		t.Setenv("GOMEMLIMIT", "")
		stop := SaveMemory(t.Context())
		kept := make([]byte, nodeMemory)
		if got := limit(); got < 2*nodeMemory || got > 3*nodeMemory {
			t.Errorf("the limit is %d while %d bytes are kept", got, len(kept))
		}
		runtime.KeepAlive(kept)
		if got := limit(); got != nodeMemory {
			t.Errorf("the limit is %d while little is kept", got)
		}
		stop()

		t.Setenv("GOMEMLIMIT", "1GiB")
		debug.SetMemoryLimit(1 << 30)
		defer SaveMemory(t.Context())()
		kept = make([]byte, nodeMemory)
		if got := limit(); got != 1<<30 {
			t.Errorf("the operator's limit was changed to %d", got)
		}
		runtime.KeepAlive(kept)
	})
}
