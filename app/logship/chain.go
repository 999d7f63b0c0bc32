package logship

import (
	"crypto/rand"
	"time"

	"holdfast/snapshot/dblog"
)

// maxWaiting is how many marks are kept during an outage. The oldest go first, and their bytes are still sent.
const maxWaiting = 7 * 24 * 60 * 60

// mark is the log's position at the end of a second.
type mark struct {
	second int64
	at     dblog.Position
	era    *era // nil while the chain has no base; such a mark only says how far to send
}

// era is what successive marks have in common.
type era struct {
	base  dblog.Base
	since int64 // the first second of the span
}

// savedChain is the part of a chain that outlives the process.
type savedChain struct {
	ID     string
	Server dblog.Server
	Base   dblog.Base // the newest that is named; zero if there is none

	Sent      dblog.Position // the end of the last record that has arrived
	SentProbe probe
	Prev      dblog.Link // that record; zero before the first
}

// chain is one unbroken log. Only the loop that takes marks changes its base.
type chain struct {
	savedChain
	newest      dblog.Position // the last that the server has told
	newestProbe probe

	last    mark // zero before the first of this process
	waiting []mark
	sentEra *era // of the last record that has arrived
}

func newChain(server dblog.Server, at dblog.Position, p probe) *chain {
	return resumeChain(savedChain{ID: rand.Text(), Server: server, Sent: at, SentProbe: p})
}

func resumeChain(s savedChain) *chain {
	return &chain{savedChain: s, newest: s.Sent, newestProbe: s.SentProbe}
}

func (c *chain) hasBase() bool { return c.Base != dblog.Base{} }

func (c *chain) hasArrived() bool { return c.Prev.Key != "" }

// add appends the mark of a second, under the base that was named when the server was asked.
func (c *chain) add(second int64, at dblog.Position, base dblog.Base) {
	pause := time.Duration(second-c.last.second) * time.Second
	goesOn := c.last.era != nil && pause > 0 && pause <= dblog.MaxPause
	m := mark{second: second, at: at}
	switch {
	case base == dblog.Base{}:
	case !goesOn:
		m.era = &era{base, second}
	case base != c.last.era.base:
		m.era = &era{base, c.last.era.since}
	default:
		m.era = c.last.era
	}
	if goesOn && at == c.last.at { // the seconds without a timely answer had this position too
		for between := c.last.second + 1; between < second; between++ {
			c.waiting = append(c.waiting, mark{between, at, c.last.era})
		}
	}
	c.last = m
	c.waiting = append(c.waiting, m)
	c.waiting = c.waiting[max(0, len(c.waiting)-maxWaiting):]
}

// hasNews reports whether the waiting marks say more than that time has passed.
func (c *chain) hasNews() bool {
	return c.last.at != c.Sent || c.last.era != c.sentEra || !c.hasArrived()
}

// nextRun returns the oldest waiting marks that fit one record.
func (c *chain) nextRun() []mark {
	n := 0
	for n < min(len(c.waiting), dblog.MaxMarks) {
		m, first := c.waiting[n], c.waiting[0]
		if m.era != first.era || m.second != first.second+int64(n) {
			break
		}
		n++
	}
	return c.waiting[:n:n]
}

// drop removes marks that have been sent. The oldest of them may have gone already.
func (c *chain) drop(sent []mark) {
	for _, m := range sent {
		if len(c.waiting) > 0 && c.waiting[0] == m {
			c.waiting = c.waiting[1:]
		}
	}
}
