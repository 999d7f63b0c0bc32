package tablestore

import (
	"context"
	"time"
)

// stretch is a series of states of which each has the logs that lead to it from the one before.
type stretch struct {
	states []head
	late   bool // it begins after the time that was asked for, and the table is older
	closed bool // its last state has every transaction that was asked for
}

// continues reports whether a state has all records since an earlier one.
func (h head) continues(before head) bool {
	if h.Branch != before.Branch || h.End.Log < before.End.Log {
		return false
	}
	for number := before.End.Log; number < h.End.Log; number++ {
		if _, ok := h.closed(number); !ok {
			return false
		}
	}
	return true
}

// stretch returns the last unbroken series of states between two times. Without an end it goes on to the newest commit.
// Expiry breaks a series, and so does a takeover at a named time.
func (l timeline) stretch(ctx context.Context, since, until time.Time) (s stretch, err error) {
	start, err := l.start(ctx, since.Add(-time.Millisecond))
	if err != nil {
		return s, err
	}
	if start.Epoch > 0 && !start.Commit.Released {
		s.states = []head{start}
	}
	last := start
	beyond := func(t time.Time) bool { return !until.IsZero() && t.After(until) }
	for _, c := range l.commits {
		if c.Released || start.Epoch > 0 && !c.follows(start.Commit) {
			continue
		}
		h, err := l.state(ctx, c)
		if err != nil {
			return s, err
		}
		begun := len(s.states) > 0
		s.closed = begun && beyond(time.UnixMilli(last.Time))
		switch {
		case s.closed && beyond(last.Commit.Time.Add(-clockSlack)):
			return s, nil
		case h.Epoch == 0 || h.Generation < last.Generation:
			continue
		case begun && h.continues(last):
			s.states = append(s.states, h)
		case !beyond(h.since()):
			s = stretch{states: []head{h}, late: begun || h.End.Log > 1}
		case s.closed || begun && h.Branch != last.Branch:
			return s, nil
		default:
			return s, &TooEarlyError{At: until, Earliest: h.firstSecond()}
		}
		last = h
	}
	if len(s.states) == 0 {
		return s, ErrNoTable
	}
	s.closed = false
	return s, nil
}
