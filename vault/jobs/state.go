package jobs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// grace is how late a run may start.
const grace = time.Hour

// Result is the verdict on a job.
type Result string

// The verdicts. The last three are alarms.
const (
	Waiting Result = "waiting" // for its first run
	Running Result = "running"
	OK      Result = "ok"
	Failed  Result = "failed"
	Missed  Result = "missed"
	Unknown Result = "unknown" // its records cannot be read
)

// State is a job as its records show it at one time.
type State struct {
	Name string
	Now  time.Time
	Setup
	Timer
	Runs
	Following
	Unread    error
	Stranded  []string // see Book.SetStranded
	Undumped  []Server // see Book.SetUndumped
	Unmounted []string // see Book.SetUnmounted
	DueHooks  []Hook   // those that the last run was killed before; see Book.Finish

	// Reconfigured says that the job's file has changed since Stranded was recorded, so its rules may keep those now.
	Reconfigured bool

	blocked blocked
}

func (s State) isBlocked() bool { return s.Open && s.blocked.RunStarted.Equal(s.Started) }

// Look returns the jobs that have run or are installed, by name.
func (b Book) Look(now time.Time) (all []State) {
	entries, err := os.ReadDir(b.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return []State{{Name: "*", Now: now, Unread: err}}
	}
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		if s, known := b.State(e.Name(), now); known {
			all = append(all, s)
		}
	}
	return all
}

// State returns one job, and whether there is any record of it.
func (b Book) State(job string, now time.Time) (s State, known bool) {
	s = State{Name: job, Now: now}
	if !validName().MatchString(job) {
		return s, false
	}
	s.Unread = errors.Join(b.read(job, setupFile, &s.Setup), b.read(job, timerFile, &s.Timer), b.readRuns(job, &s.Runs), b.readFollowing(job, &s.Following))
	_ = b.read(job, strandedFile, &s.Stranded)   // the next run writes it again
	_ = b.read(job, undumpedFile, &s.Undumped)   // the next run writes it again
	_ = b.read(job, unmountedFile, &s.Unmounted) // the next run writes it again
	_ = b.read(job, blockedFile, &s.blocked)     // the next blocked start writes it again
	s.Reconfigured = len(s.Stranded) > 0 && isNewer(s.File, filepath.Join(b.dir, job, strandedFile))
	if !s.Open {
		s.DueHooks = b.dueHooks(job)
	}
	return s, s.Unread != nil || s.File != "" || !s.Schedule.IsZero() || !s.Started.IsZero()
}

// isNewer is false if either file is missing.
func isNewer(path, other string) bool {
	info, err := os.Stat(path)
	otherInfo, otherErr := os.Stat(other)
	return err == nil && otherErr == nil && info.ModTime().After(otherInfo.ModTime())
}

func (b Book) readRuns(job string, r *Runs) error {
	if err := b.read(job, runsFile, r); err != nil || !r.Open {
		return err
	}
	lock := b.lock(job)
	if free, err := lock.TryRLock(); !free {
		return err
	}
	err := b.read(job, runsFile, r) // the run may have ended meanwhile
	b.closeKilled(job, r)
	return errors.Join(err, lock.Close())
}

// Due returns when the next run has or had to start; zero if that is unknown.
// A start that a wrong clock dated in the future excuses nothing.
func (s State) Due() time.Time {
	if s.isBlocked() {
		return s.blocked.At
	}
	from := time.Unix(0, 0)
	for _, t := range []time.Time{s.Since, s.Started, s.Ended} {
		if t.After(from) && t.Before(s.Now.Add(grace)) {
			from = t
		}
	}
	return s.Schedule.Next(from.In(s.Now.Location()))
}

// Result judges the job. A failure stands until a run succeeds, and a run that hangs misses the next one.
func (s State) Result() Result {
	switch {
	case s.Unread != nil:
		return Unknown
	case !s.LogFailedAt().IsZero(): // it loses more than a run that has failed or was missed
		return Failed
	case s.isBlocked(), !s.Schedule.IsZero() && s.Now.Sub(s.Due()) > grace:
		return Missed
	case s.Error != "":
		return Failed
	case s.Open:
		return Running
	case s.Started.IsZero():
		return Waiting
	}
	return OK
}

// Alarm names the job's alarm; empty if there is none. The name changes with each failure, and after each day.
func (s State) Alarm() string {
	since, result := time.Unix(0, 0), s.Result()
	switch result {
	case Waiting, Running, OK:
		return ""
	case Failed:
		since = cmp.Or(s.LogFailedAt(), s.Ended)
	case Missed:
		since = s.Due()
	}
	return fmt.Sprintf("job_%s/%s/%d/%d", result, s.Name, since.UnixMilli(), s.Now.Sub(since)/(24*time.Hour))
}
