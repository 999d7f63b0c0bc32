package fan

import "sync"

// LongLock is a mutex whose holder may wait for the network or a timer. Under testing/synctest, a goroutine that
// waits for a sync.Mutex keeps time from passing, and one that waits for a LongLock does not. The zero value is unlocked.
type LongLock struct {
	once sync.Once
	held chan struct{}
}

func (l *LongLock) token() chan struct{} {
	l.once.Do(func() { l.held = make(chan struct{}, 1) })
	return l.held
}

// Lock waits for the lock. Goroutines get it in the order of their calls.
func (l *LongLock) Lock() { l.token() <- struct{}{} }

// TryLock takes the lock if it is free.
func (l *LongLock) TryLock() bool {
	select {
	case l.token() <- struct{}{}:
		return true
	default:
		return false
	}
}

// Unlock releases the lock, which must be held.
func (l *LongLock) Unlock() {
	select {
	case <-l.token():
	default:
		panic("fan: unlock of a free LongLock")
	}
}
