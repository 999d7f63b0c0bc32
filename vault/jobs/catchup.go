package jobs

import (
	"slices"
	"time"

	"holdfast/internal/system/timer"
)

const (
	// catchUpTime is how long a machine that was off has to begin a missed run. The next hourly check is later.
	catchUpTime = 30 * time.Minute
	lateFile    = "late.json"
)

// late is the first time that a run was found to be missed.
type late struct{ Due, Found time.Time }

// MayCatchUp reports whether a missed run may still be made up for, so that no route needs to be told yet. When a
// machine is switched on, a check can come before the run. The first call for a run starts the time; if that
// cannot be recorded, there is no waiting.
//
// SPEC: A missed run is sent when it has not begun half an hour after a check first found it.
func (b Book) MayCatchUp(s State) bool {
	if s.Result() != Missed || s.Open { // a run that hangs makes up for nothing
		return false
	}
	if !s.makesUp() && s.Now.After(s.Schedule.Next(s.Due())) { // the next run was left out too
		return false
	}
	var l late
	if b.read(s.Name, lateFile, &l) != nil || !l.Due.Equal(s.Due()) {
		return b.write(s.Name, lateFile, late{s.Due(), s.Now}) == nil
	}
	return s.Now.Sub(l.Found).Abs() < catchUpTime
}

// makesUp reports whether the scheduler is known to start a run whose time has passed while the machine was off.
func (t Timer) makesUp() bool {
	return slices.Contains([]timer.Scheduler{timer.Systemd, timer.Launchd, timer.Windows}, timer.Scheduler(t.Scheduler))
}
