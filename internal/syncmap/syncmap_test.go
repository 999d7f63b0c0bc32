package syncmap

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestFirstUsersShareOneMap(t *testing.T) {
	var m Map
	var stored atomic.Int32
	var users sync.WaitGroup
	for user := range 16 {
		users.Go(func() {
			if _, loaded := m.LoadOrStore("key", user); !loaded {
				stored.Add(1)
			}
		})
	}
	users.Wait()
	if stored.Load() != 1 {
		t.Errorf("%d users have stored the first value", stored.Load())
	}
}
