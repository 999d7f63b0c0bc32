package tablestore

import "time"

// This file holds how often one node's gaps in the open logs may cause a commit.
//
// SPEC: For each node, the pause between such commits doubles from 15 seconds to ten minutes, and starts anew after a quiet hour.

const (
	firstMendPause   = 15 * time.Second
	longestMendPause = 10 * time.Minute
	mendsForgotten   = time.Hour
)

// mend is the last commit that closed a node's gaps. It is zero if there was none.
type mend struct {
	at    time.Time
	pause time.Duration
}

func (m mend) allowsNext(now time.Time) bool { return now.Sub(m.at) >= m.pause }

func (m mend) next(now time.Time) mend {
	if now.Sub(m.at) >= mendsForgotten {
		return mend{now, firstMendPause}
	}
	return mend{now, min(2*m.pause, longestMendPause)}
}
