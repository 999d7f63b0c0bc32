package loss

import (
	"path"
	"strings"
)

// This file holds the rule for the log of Redis and Valkey. They rewrite it from time to time with only the last
// value of each key, so it shrinks by any factor without a loss. From Redis 7 on, the data is then in a file
// NAME.N.base.rdb, which is judged like any other.
//
// SPEC: Redis rewrites its log.

// emptyLog is more than the rewritten log of a Redis without keys has.
const emptyLog = 256

// seeLog notes the series of a log that Redis begins anew under the next number. That is empty, so it may be in no sample.
func (l *Look) seeLog(it Item) {
	if l.Strict || !strings.HasSuffix(it.Name, ".incr.aof") {
		return
	}
	series, _ := seriesOf(it)
	l.logSeries[series] = true
}

// followRewrites lets the logs go that have a successor.
func (l *Look) followRewrites() {
	for _, m := range l.in(missing) {
		if m.Fate == deleted && l.logSeries[m.Series] {
			m.State = routine
		}
	}
}

// isRewrittenLog reports whether a smaller content may be what Redis 6 or an earlier one has made of its only file.
func (l *Look) isRewrittenLog(was int64, it Item) bool {
	return !l.Strict && path.Base(it.Name) == "appendonly.aof" && it.Size > emptyLog && it.Size < was
}
