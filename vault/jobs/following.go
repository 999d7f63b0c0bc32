package jobs

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/snapshot/dblog"
)

// This file holds what the book knows of the service that sends a database's log, and when that service has failed.

const (
	followDir     = "follow" // has the service's own files too
	followingFile = followDir + "/status.json"
	followLock    = "follow.lock"

	// logPatience outlasts the restart of a gateway, and leaves a minute for the alarm to arrive within dblog.Silence.
	logPatience = dblog.Silence - time.Minute
)

// ErrFollowed says that another process sends the job's log.
var ErrFollowed = errors.New("another process is sending its log")

// Following is the state of a job's service. It is zero unless the job's log is turned on.
type Following struct {
	Log *dblog.Status
	// LogHeard is the last time at which all was well: that of the newest mark, of a standby's report, or of turning on.
	LogHeard time.Time
	LogRuns  bool `json:"-"` // the service's process lives
}

// LogFailedAt returns since when the job's log is not kept. It is zero unless that has lasted long enough for an alarm.
func (s State) LogFailedAt() time.Time {
	switch {
	case s.Log == nil, s.Now.IsZero():
		return time.Time{}
	case s.Now.Sub(s.LogHeard).Abs() > logPatience: // a clock that was set back excuses nothing
		return s.LogHeard
	case s.Log.Error != "" && s.Now.Sub(s.Log.FailingSince) > logPatience: // marks may arrive, and count for nothing
		return s.Log.FailingSince
	}
	return time.Time{}
}

func (b Book) readFollowing(job string, f *Following) error {
	if err := b.read(job, followingFile, f); err != nil || f.Log == nil {
		return err
	}
	f.LogRuns = b.IsFollowed(job)
	return nil
}

// LogDir is the folder in which the service and the job's runs keep their place in the log.
func (b Book) LogDir(job string) string { return filepath.Join(b.dir, job, followDir) }

// ExpectLog records that a job's log is turned on, so that its silence is an alarm. Doing so again excuses no silence.
func (b Book) ExpectLog(job, database string, now time.Time) error {
	var f Following
	if b.read(job, followingFile, &f) == nil && f.Log != nil {
		return nil
	}
	if err := linkguard.MkdirAll(b.LogDir(job), 0o700); err != nil {
		return err
	}
	return b.write(job, followingFile, Following{Log: &dblog.Status{Database: database, Updated: now}, LogHeard: now})
}

// With returns the state after a report of the service. What a new process does not know yet stays as it was.
func (f Following) With(report dblog.Status) Following {
	var earlier dblog.Status
	if f.Log != nil {
		earlier = *f.Log
	}
	if report.LastMark.IsZero() {
		report.LastMark = earlier.LastMark
	}
	if report.Product == "" {
		report.Product = earlier.Product
	}
	switch {
	case report.Standby:
		f.LogHeard = report.Updated
	case !report.LastMark.Equal(earlier.LastMark):
		f.LogHeard = report.LastMark
	}
	report.Error = Redact(report.Error)
	f.Log = &report
	return f
}

// SetFollowing records the state of a job's service. It fails once the log is turned off.
func (b Book) SetFollowing(job string, f Following) error { return b.write(job, followingFile, f) }

// EndLog records that a job's log is turned off, which ends its alarm. The service ends when it notices that.
func (b Book) EndLog(job string) error { return linkguard.RemoveAll(b.LogDir(job)) }

// BeginFollowing makes this process the only one that sends a job's log, until end is called or the process ends.
func (b Book) BeginFollowing(ctx context.Context, job string) (end func(), _ error) {
	if err := linkguard.MkdirAll(filepath.Join(b.dir, job), 0o700); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // IsFollowed holds the lock for a moment
	defer cancel()
	lock := b.followLock(job)
	_, err := lock.TryLockContext(ctx, 20*time.Millisecond)
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, ErrFollowed
	}
	return func() { _ = lock.Close() }, err // the system frees it at the latest
}

// IsFollowed reports whether a process sends a job's log.
func (b Book) IsFollowed(job string) bool {
	lock := b.followLock(job)
	defer lock.Close()
	isFree, err := lock.TryRLock()
	return err == nil && !isFree
}

func (b Book) followLock(job string) *lockfile.Lock {
	return lockfile.New(filepath.Join(b.dir, job, followLock))
}

// withLogAt moves a state to a later time. The service has gone on meanwhile, so its old report would look like silence.
func (b Book) withLogAt(s State, now time.Time) State {
	s.Now = now
	s.Following = Following{}
	_ = b.readFollowing(s.Name, &s.Following) // the hourly check reports a damaged record
	return s
}
