package bg

import (
	"sync"
	"time"
)

// Doze holds the timers of many loops while their work can wait, so that a disk can sleep. A round that falls due
// meanwhile runs when they wake. Triggers work as before. A nil Doze is always in use.
type Doze struct {
	mu    sync.Mutex
	used  time.Time
	woken chan struct{} // closed by the next use; nil while the loops are awake
}

// NewDoze returns a Doze that has just been used.
func NewDoze() *Doze { return &Doze{used: time.Now()} }

// Use notes a use, and wakes the loops.
func (d *Doze) Use() {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.used = time.Now()
	if d.woken != nil {
		close(d.woken)
		d.woken = nil
	}
}

// Idle returns the time since the last use.
func (d *Doze) Idle() time.Duration {
	if d == nil {
		return 0
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(d.used)
}

// SleepAfter holds the loops if the last use is at least so long ago.
func (d *Doze) SleepAfter(idle time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.woken == nil && time.Since(d.used) >= idle {
		d.woken = make(chan struct{})
	}
}

// IsAsleep reports whether the loops are held.
func (d *Doze) IsAsleep() bool { return d.awaitUse() != nil }

// awaitUse returns a channel that the next use closes, or nil if the loops are awake.
func (d *Doze) awaitUse() <-chan struct{} {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.woken
}
