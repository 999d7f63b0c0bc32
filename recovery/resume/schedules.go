package resume

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

// This file finds the jobs that ran by themselves on a lost machine, and that nothing starts on this one.

const schedulePrefix = "schedule:"

// ScheduleID returns the ID by which the owner declines the schedule for one of this machine's jobs.
func ScheduleID(job string) string { return schedulePrefix + job }

// Idle is a job of this machine that has no timer.
type Idle struct {
	Job     string
	File    string // that has the job; empty for the usual one
	Machine string
	Before  jobs.Schedule // that it had there
	// HasSchedule says that its file names a schedule, so that only the timer is missing.
	HasSchedule bool
}

// Idle lists the jobs whose schedule is neither resumed nor declined. It leaves out what Pending names.
//
// SPEC: `status` names a job without a timer if a lost machine's job of the same name, path or stream had a schedule.
func (b Book) Idle() (all []Idle, err error) {
	r, err := b.Load()
	if len(r.Machines) == 0 {
		return nil, err
	}
	here, _ := settings.Collect(b.Home, b.Vault) // what cannot be read has no jobs
	for _, j := range here.Jobs {
		state, _ := jobs.OpenBook(b.Home.Dir).State(j.Name, time.Time{})
		if !state.Schedule.IsZero() {
			continue
		}
		for _, l := range r.Machines {
			if before := l.scheduleFor(j, here); !before.IsZero() {
				all = append(all, Idle{j.Name, b.unusualFile(state), l.Name(), before, j.Keys.Values("schedule") != nil})
				break
			}
		}
	}
	return all, nil
}

func (b Book) unusualFile(s jobs.State) string {
	if s.IsFrom(filepath.Join(b.Home.Dir, jobs.FileName)) {
		return ""
	}
	return s.File
}

// scheduleFor returns the zero schedule unless a job goes on with one that had a schedule on the lost machine.
func (l Lost) scheduleFor(j settings.Job, here settings.Settings) (none jobs.Schedule) {
	if slices.Contains(l.Done, ScheduleID(j.Name)) {
		return none
	}
	open := l.Open(here)
	for _, old := range l.Jobs {
		isOpen := slices.ContainsFunc(open, func(item Item) bool { return item.ID == "job:"+old.Name })
		schedule, err := jobs.ParseSchedule(strings.Join(old.Keys.Values("schedule"), "; "))
		if err == nil && !isOpen && goesOnWith(j, old) {
			return schedule
		}
	}
	return none
}

func goesOnWith(j, old settings.Job) bool {
	sharesPath := slices.ContainsFunc(j.Paths(), func(path string) bool { return slices.Contains(old.Paths(), path) })
	sharesStream := j.Stream() != "" && j.Stream() == old.Stream()
	return j.Name == old.Name || sharesPath || sharesStream
}
