package backupwatch

import (
	"slices"
	"time"
)

// This file says what is usual for a participant. The rule for an owner's sources takes their longest pauses, and would
// not do here: a shop whose backups have failed twice would be watched less closely for months.

const (
	day  = 24 * time.Hour
	week = 7 * day

	leeway         = 3 * time.Hour // a backup may start or end so much later than usual
	usualIntervals = 15            // the last ones count
	usualWeeks     = 3             // likewise
)

// habit has the times of a participant's backups, the oldest first.
type habit []time.Time

// interval returns zero if there is no backup.
//
// SPEC: The usual interval is the median of the last 15, and at least a day in the first week.
func (h habit) interval() time.Duration {
	if len(h) == 0 {
		return 0
	}
	var intervals []time.Duration
	last := h[len(h)-1]
	for _, at := range slices.Backward(h) {
		if last.Sub(at) >= leeway && len(intervals) < usualIntervals { // backups closer together are one run
			intervals = append(intervals, last.Sub(at))
			last = at
		}
	}
	if len(intervals) == 0 {
		return day // setup schedules a daily backup
	}
	slices.Sort(intervals)
	median := intervals[(len(intervals)-1)/2]
	if h[len(h)-1].Sub(h[0]) < week {
		return max(median, day)
	}
	return median
}

// isOnTime reports whether no backup is due since the last one.
//
// SPEC: A participant has missed a backup 3 hours after its usual interval, unless it made the same pause in most of
// the three weeks before.
func (h habit) isOnTime(now time.Time) bool {
	if len(h) == 0 {
		return false
	}
	last := h[len(h)-1]
	return now.Sub(last) <= h.interval()+leeway || h.pausesWeekly(last, now)
}

// pausesWeekly reports whether a pause began at that time in most weeks, and lasted as long. It counts only the weeks
// since the first backup.
func (h habit) pausesWeekly(from, to time.Time) bool {
	known, paused := 0, 0
	for ago := week; ago <= usualWeeks*week; ago += week {
		next, _ := slices.BinarySearchFunc(h, from.Add(leeway-ago), time.Time.Compare)
		if next == 0 {
			break
		}
		known++
		if h[next-1].After(from.Add(-leeway-ago)) && h[next].After(to.Add(-leeway-ago)) {
			paused++
		}
	}
	return 2*paused > known
}
