package snapshot

import (
	"sync"
	"time"
)

// How far a time stamp may lie behind the change that it stands for. File systems cut it:
// ext4 with small inodes, HFS+ and many shares to seconds, FAT to two; and then its clock
// may be a file server's. Where parts of a second are kept, it comes from a clock of the
// kernel that ticks every few milliseconds, in a busy virtual machine later.
const (
	fineStamp  = 100 * time.Millisecond
	wholeStamp = time.Minute
	// aheadStamp is how far it may lie ahead: clocks of servers and time zones of sticks.
	aheadStamp = 24 * time.Hour
)

// Span is from when to when files were read, on the device's clock.
type Span struct{ From, To Time }

// settled reports whether a file with this time stamp would have another one if it had
// changed after it was read, at any moment of the span.
func (t Time) settled(read Span) bool {
	behind := fineStamp
	if t[1] == 0 {
		behind = wholeStamp
	}
	at := t.Time()
	return read.From.Time().Sub(at) > behind || at.Sub(read.To.Time()) > aheadStamp
}

// sameSince reports whether a file is as it was when old was made of it, in that span. Of
// two files that look the same, only time stamps that were settled tell that nothing was
// written between the reading and the next tick of the clock.
func (n *Node) sameSince(old *Node, read Span) bool {
	switch {
	case old.Changed || old.Type != File || n.Type != File || old.Size != n.Size || old.MTime != n.MTime:
		return false
	case old.Mapped || n.Mapped:
		return false
	case old.Database && !old.Verbatim: // a copy may differ from the file
		return false
	case old.Inode != 0 && n.Inode != 0 && old.Inode != n.Inode: // renaming a folder changes no time in it
		return false
	case n.CTime == Time{}:
	case old.CTime != Time{} && old.CTime != n.CTime:
		return false
	case old.CTime == Time{} && n.CTime.Time().After(read.To.Time()):
		return false
	case !n.CTime.settled(read): // also where the earlier snapshot has none
		return false
	}
	return n.MTime.settled(read)
}

// clock keeps the earliest and the latest of some moments.
type clock struct {
	mu   sync.Mutex
	seen Span
}

func (c *clock) note(now time.Time) {
	t := TimeOf(now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen == (Span{}) {
		c.seen = Span{t, t}
	}
	c.seen = c.seen.with(t)
}

func (c *clock) span() Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seen
}

// With returns the span that takes in both.
func (s Span) With(other Span) Span { return s.with(other.From).with(other.To) }

// with returns the span that takes in another moment.
func (s Span) with(t Time) Span {
	if t.Time().Before(s.From.Time()) {
		s.From = t
	}
	if t.Time().After(s.To.Time()) {
		s.To = t
	}
	return s
}
