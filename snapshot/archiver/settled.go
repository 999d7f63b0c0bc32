package archiver

import (
	"sync"
	"time"

	"holdfast/snapshot"
)

// sameSince reports whether a file is as it was when old was made of it, in that span. Of
// two files that look the same, only time stamps that were settled tell that nothing was
// written between the reading and the next tick of the clock.
func sameSince(n *snapshot.Node, old *snapshot.Node, read snapshot.Span) bool {
	switch {
	case old.Changed || old.Type != snapshot.File || n.Type != snapshot.File || old.Size != n.Size || old.MTime != n.MTime:
		return false
	case old.Mapped || n.Mapped:
		return false
	case old.Database && !old.Verbatim: // a copy may differ from the file
		return false
	case old.Inode != 0 && n.Inode != 0 && old.Inode != n.Inode: // renaming a folder changes no time in it
		return false
	case n.CTime == snapshot.Time{}:
	case old.CTime != snapshot.Time{} && old.CTime != n.CTime:
		return false
	case old.CTime == snapshot.Time{} && n.CTime.Time().After(read.To.Time()):
		return false
	case !n.CTime.Settled(read): // also where the earlier snapshot has none
		return false
	}
	return n.MTime.Settled(read)
}

// clock keeps the earliest and the latest of some moments.
type clock struct {
	mu   sync.Mutex
	seen snapshot.Span
}

func (c *clock) note(now time.Time) {
	t := snapshot.TimeOf(now)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.seen == (snapshot.Span{}) {
		c.seen = snapshot.Span{From: t, To: t}
	}
	c.seen = c.seen.Including(t)
}

func (c *clock) span() snapshot.Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seen
}
