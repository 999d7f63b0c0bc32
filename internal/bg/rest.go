package bg

import (
	"sync"
	"time"
)

// This file holds when a loop rests. A resting loop leaves out only rounds that would find nothing to do. After a
// change it runs when it would have run anyway.

// LongestRest bounds the harm of a change that was not reported.
const LongestRest = 10 * time.Minute

// Changes wakes the loops that rest on it. The zero value is ready for use. No loop rests on a nil one.
type Changes struct {
	mu   sync.Mutex
	next chan struct{} // closed by the next report; nil while no loop waits for one
}

// Report says that a resting loop may have work. Call it after the change, or under the lock that guards the change.
// It never waits for a loop.
func (c *Changes) Report() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next != nil {
		close(c.next)
		c.next = nil
	}
}

// await returns a channel that the next report closes.
func (c *Changes) await() <-chan struct{} {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.next == nil {
		c.next = make(chan struct{})
	}
	return c.next
}

// RestsFor lets a loop rest after a round that has not failed. The loop then calls idle, which returns for how long
// there is no work unless a change is reported to c. Triggers work as before.
func RestsFor(c *Changes, idle func() time.Duration) Option {
	return func(l *Loop) { l.changes, l.idle = c, idle }
}

// RestsWhile is RestsFor for work that time alone does not bring.
func RestsWhile(c *Changes, isIdle func() bool) Option {
	return RestsFor(c, func() time.Duration {
		if isIdle() {
			return LongestRest
		}
		return 0
	})
}

// rest returns how long the loop rests after a round with that result, or zero if it keeps its interval.
func (l *Loop) rest(failure error) time.Duration {
	if l.changes == nil || failure != nil || l.every <= 0 {
		return 0
	}
	if d := min(l.idle(), LongestRest); d > l.every {
		return d
	}
	return 0
}

// ClockWatch reports a change when a clock jumps, as after a correction or a suspension. Timers miss such jumps, so a
// loop that rests until a date would be late. It is not safe for concurrent use.
type ClockWatch struct {
	Now     func() time.Time
	Changes *Changes

	date, ticks time.Time // what Now and the timers' clock read at the last report
}

// leastJump is above what a busy machine lets pass between reading two clocks. A needless report does no harm.
const leastJump = 100 * time.Millisecond

// Look compares the clock with the timers. Small jumps add up.
func (w *ClockWatch) Look() {
	date, ticks := w.Now().Round(0), time.Now()
	if w.date.IsZero() || (date.Sub(w.date)-ticks.Sub(w.ticks)).Abs() >= leastJump {
		w.date, w.ticks = date, ticks
		w.Changes.Report()
	}
}
