package tablestore

import "time"

// This file holds the rule that keeps short what a reader has to replay after the runs.

const (
	longReplay = 16 << 20  // bytes
	calmGrowth = 512 << 10 // bytes of open logs in a second
	calmTicks  = 3         // seconds
	lullEvery  = 10 * time.Minute
)

// lull notices the end of a burst of writes.
type lull struct {
	open int64     // bytes at the last tick
	calm int       // ticks in a row
	used time.Time // when open logs were last committed early
}

// tick is called once a second with the bytes of the open logs, and those that the last commit replays. It reports
// whether a commit is due.
//
// SPEC: A commit also follows three calm seconds if a reader would have to replay 16 MiB.
func (l *lull) tick(now time.Time, open, replayed int64) bool {
	if l.calm++; open < l.open || open-l.open >= calmGrowth {
		l.calm = 0
	}
	l.open = open
	switch {
	case l.calm < calmTicks:
		return false
	case replayed >= longReplay:
	case open+replayed >= longReplay && now.Sub(l.used).Abs() >= lullEvery:
		l.used = now
	default:
		return false
	}
	l.calm = 0
	return true
}

// replayed returns the bytes of the records between a commit's runs and its end.
func (m manifest) replayed() (size int64) {
	for _, l := range m.Logs {
		if l.Number >= m.Replay.Log {
			size += l.bytes()
		}
		if l.Number == m.Replay.Log {
			size -= int64(l.K) * int64(m.Replay.Offset)
		}
	}
	return size
}
