package fan

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimePassesWhileALongLockIsAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l LongLock
		var all sync.WaitGroup
		began := time.Now()
		for range 3 {
			all.Go(func() {
				l.Lock()
				defer l.Unlock()
				if time.Sleep(time.Minute); l.TryLock() {
					t.Error("a held lock was taken")
				}
			})
		}
		all.Wait()
		if took := time.Since(began); took != 3*time.Minute || !l.TryLock() {
			t.Errorf("three holders took %v, or left it locked", took)
		}
	})
}
