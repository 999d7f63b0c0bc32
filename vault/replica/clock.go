package replica

import (
	"slices"
	"sync/atomic"
	"time"

	"holdfast/ledger"
)

// This file holds the rule of which clock a machine of the merchant's goes by.
//
// SPEC: A client whose clock is wrong goes by the members' clocks, and says how wrong it is.
// So it reads, recovers and backs up like any other, also after a dead battery or on a live stick.

// clock is this machine's, set right by what the members say. It is safe for concurrent use.
// Nil knows no members.
type clock struct {
	own     func() time.Time
	passed  func(since time.Time) time.Duration // since a look at own, also if that was set meanwhile
	heard   atomic.Pointer[heard]               // nil: own is about right
	reached atomic.Pointer[heard]               // a time that an honest member's clock has reached; nil: none is known
}

// heard is what members have said: how far own was behind theirs, see ledger.AgreedOffset.
type heard struct {
	at      time.Time // by own
	behind  time.Duration
	vouched time.Duration // see ledger.VouchedOffset
}

func newClock(own func() time.Time) *clock {
	return &clock{own: own, passed: func(since time.Time) time.Duration { return own().Sub(since) }}
}

// now returns the time by which everything is judged. A clock that was wrong may be set at any
// moment, as some seconds after a machine has started: what members have said holds from when they
// said it.
func (c *clock) now() time.Time {
	if h := c.heard.Load(); h != nil {
		return h.at.Add(h.behind + c.passed(h.at))
	}
	return c.own()
}

// vouchedNow is Options.Now, as far as more members say so than may lie. Requests and news are judged
// by it: a reminder that a liar calls up early is not repeated when it is due.
func (rep *Replica) vouchedNow() time.Time {
	if c := rep.clock; c != nil {
		if h := c.heard.Load(); h != nil && h.vouched != h.behind {
			return h.at.Add(h.vouched + c.passed(h.at))
		}
	}
	return rep.Options.Now()
}

// reachedNow returns the latest time that more members' clocks have reached than may lie. If too few have
// answered, it is vouchedNow.
func (rep *Replica) reachedNow() time.Time {
	if c := rep.clock; c != nil {
		if h := c.reached.Load(); h != nil {
			return h.at.Add(h.behind + c.passed(h.at))
		}
	}
	return rep.vouchedNow()
}

func (c *clock) offset() time.Duration {
	if c == nil || c.heard.Load() == nil {
		return 0
	}
	return c.heard.Load().behind
}

// look returns what this machine's clock says, for ahead and hear.
func (c *clock) look() time.Time {
	if c == nil {
		return time.Time{}
	}
	return c.own()
}

// ahead returns how far a member's clock, which has just been told, is ahead of what this machine's
// said at a look.
func (c *clock) ahead(at time.Time, told int64) time.Duration {
	if c == nil {
		return 0
	}
	return ledger.Time(told).Sub(at.Add(c.passed(at)))
}

// hear takes in how far the clocks of members are ahead of what this machine's said at a look. Where
// nobody answers, what was heard before holds.
func (c *clock) hear(at time.Time, ahead []time.Duration, faults int) {
	if c == nil || len(ahead) == 0 {
		return
	}
	if len(ahead) > faults {
		c.reached.Store(&heard{at: at, behind: slices.Sorted(slices.Values(ahead))[len(ahead)-1-faults]})
	}
	if behind := ledger.AgreedOffset(ahead); behind != 0 {
		c.heard.Store(&heard{at, behind, ledger.VouchedOffset(ahead, faults)})
	} else {
		c.heard.Store(nil)
	}
}
