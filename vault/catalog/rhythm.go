package catalog

import (
	"slices"
	"time"
)

// When a source is late, by its own rhythm.
const (
	rhythmWindow = 60 * 24 * time.Hour // pauses that began in it count
	rhythmLeast  = 3                   // pauses, and so many days, before anything is called a rhythm
	rhythmMany   = 8                   // pauses, of which the longest may be an exception
	rhythmKnown  = 8 * 24 * time.Hour  // after these the nights and the weekend of a source are known
	lateYoung    = 36 * time.Hour      // no source is late earlier, until they are
	lateLeast    = 3 * time.Hour       // nor earlier than this, ever
	endedLeast   = 30 * 24 * time.Hour
	runPause     = 20 * time.Hour // between two checkpoints of one backup, at most: a night
)

// rhythm returns how long a source usually pauses at most, and from how much on it is late;
// zero if it has no rhythm yet. Times are those of its backups, oldest first. Backups of
// working days pause over the weekend: so the longest pauses count, and of many all but one,
// which may have been an outage.
func rhythm(times []time.Time) (pause, late time.Duration) {
	if len(times) == 0 {
		return 0, 0
	}
	last := times[len(times)-1]
	first := last
	var pauses []time.Duration
	for i := len(times) - 1; i > 0; i-- {
		if len(pauses) >= rhythmMany && last.Sub(times[i]) > rhythmWindow {
			break
		}
		first = times[i-1]
		pauses = append(pauses, times[i].Sub(first))
	}
	span := last.Sub(first)
	if len(pauses) < rhythmLeast || span < rhythmLeast*24*time.Hour-lateLeast {
		return 0, 0
	}
	slices.Sort(pauses)
	pause = pauses[len(pauses)-1]
	if len(pauses) >= rhythmMany {
		pause = pauses[len(pauses)-2]
	}
	least := lateLeast
	if span < rhythmKnown {
		least = lateYoung
	}
	return pause, max(pause*3/2, least)
}
