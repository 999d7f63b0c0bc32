package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/memory"
)

// Refusals of a Book.
var (
	ErrRunning   = errors.New("the job is already running")
	ErrNameTaken = errors.New("another file has a job of this name")
)

// The files of a job. Each is replaced whole, so that a run and an installation lose no update.
const (
	setupFile    = "setup.json"
	timerFile    = "timer.json"
	runsFile     = "runs.json"
	toldFile     = "told.json"
	blockedFile  = "blocked.json"
	strandedFile = "stranded.json"
	markFile     = "memory.json"
	lockFile     = "lock"
)

// Book keeps what this machine knows of its jobs. It needs no holdfast.toml.
type Book struct{ dir string }

// OpenBook returns the book in a home folder.
func OpenBook(home string) Book { return Book{filepath.Join(home, "jobs")} }

// Setup is the part of a job's last readable configuration that an alarm needs.
type Setup struct {
	File   string
	Vault  string // its ID; empty if unknown
	Notify Notify
}

// IsFrom reports whether the setup was read from a file, under any of its names.
func (s Setup) IsFrom(file string) bool {
	old, gone := os.Stat(s.File)
	now, err := os.Stat(file)
	return s.File == file || gone == nil && err == nil && os.SameFile(old, now)
}

// Timer is an installed schedule.
type Timer struct {
	Schedule  Schedule
	Scheduler string
	User      bool
	Since     time.Time
	// Home is the home folder as the timer spells it, and Suffix ends the timer's name. Older records have neither.
	Home, Suffix string
}

// Runs is the record of a job's latest runs.
type Runs struct {
	Started, Ended, Succeeded time.Time
	Open                      bool   // the run that started last has recorded no end
	Error                     string // of the run that ended last; empty after a success
	Cause                     Cause  `json:",omitempty"` // the kind of Error; it may be missing
	DiskAdvice                string `json:",omitempty"` // the end of Error, if that says how to mend a disk of this machine's store
}

func (b Book) read(job, file string, v any) error {
	path := filepath.Join(b.dir, job, file)
	data, err := readTrusted(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, v); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

func (b Book) write(job, file string, v any) error {
	if err := linkguard.MkdirAll(filepath.Join(b.dir, job), 0o700); err != nil {
		return err
	}
	return atomicfile.SaveJSON(atomicfile.JSONFile{Path: filepath.Join(b.dir, job, file)}, v)
}

// CheckName returns ErrNameTaken if the name is in use for a job of another file. The two would
// share their records, and each one's keep rules would delete the other's snapshots.
func (b Book) CheckName(j Job) error {
	var known Setup
	if b.read(j.Name, setupFile, &known) != nil {
		return nil // the next run replaces the record
	}
	old, gone := os.Stat(known.File)
	if now, err := os.Stat(j.File); gone != nil || err != nil || os.SameFile(old, now) {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrNameTaken, known.File)
}

// SetSetup records where a job's alarms go.
func (b Book) SetSetup(job string, s Setup) error { return b.write(job, setupFile, s) }

// SetTimer records an installed schedule. Installing the same one again does not excuse a missed run.
func (b Book) SetTimer(job string, t Timer) error {
	var old Timer
	if b.read(job, timerFile, &old) == nil && old.Schedule.text == t.Schedule.text && old.Since.Before(t.Since) {
		t.Since = old.Since
	}
	return b.write(job, timerFile, t)
}

// SetStranded records the snapshots that a job's keep rules no longer keep, and can never delete.
func (b Book) SetStranded(job string, ids []string) error {
	if len(ids) > 0 {
		return b.write(job, strandedFile, ids)
	}
	if err := linkguard.Remove(filepath.Join(b.dir, job, strandedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Remove drops a job's records, and so its alarms. The locks stay: a run may hold them.
func (b Book) Remove(job string) (failed error) {
	for _, file := range []string{timerFile, runsFile, markFile, toldFile, blockedFile, strandedFile, undumpedFile, unmountedFile, lateFile, retryFile, dueFile(After), dueFile(Unmount), logFile, setupFile} {
		if err := linkguard.Remove(filepath.Join(b.dir, job, file)); !errors.Is(err, fs.ErrNotExist) {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

func (b Book) lock(job string) *lockfile.Lock {
	return lockfile.New(filepath.Join(b.dir, job, lockFile))
}

// Run is a run that has begun. The system frees its lock when the process ends, which is how a killed one shows.
type Run struct {
	book Book
	job  string
	lock *lockfile.Lock
	runs Runs

	before Runs // the record that Begin found
}

// Begin records the start of a run. After any error but ErrRunning the Run is usable: a full disk
// must stop neither the backup nor its alarm.
func (b Book) Begin(job string, now time.Time) (*Run, error) {
	r := &Run{book: b, job: job, lock: b.lock(job)}
	noFolder := linkguard.MkdirAll(filepath.Join(b.dir, job), 0o700)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second) // Look holds the lock for a moment
	defer cancel()
	_, noLock := r.lock.TryLockContext(ctx, 20*time.Millisecond)
	if errors.Is(noLock, context.DeadlineExceeded) {
		return nil, ErrRunning
	}
	for _, hook := range closingHooks() {
		_ = linkguard.Remove(b.duePath(job, hook)) // an earlier run may have left it
	}
	unread := b.read(job, runsFile, &r.runs)
	if r.runs.Open {
		b.closeKilled(job, &r.runs)
		b.log(job, r.runs)
	}
	_ = b.write(job, markFile, memory.NewMark()) // it only adds to the words for a kill
	r.before = r.runs
	r.runs.Started, r.runs.Open = now, true
	return r, errors.Join(noFolder, noLock, unread, b.write(job, runsFile, r.runs))
}

// blocked is the first start that a long run has prevented.
type blocked struct {
	At, RunStarted time.Time
}

// Blocked records a start that ended with ErrRunning, and returns the job's state even if that fails.
// Without an installed schedule, such a start is the only sign that a run was due.
// It counts as a missed run if the run that blocks it began over an hour ago.
func (b Book) Blocked(job string, now time.Time) (State, error) {
	s, _ := b.State(job, now)
	if !s.Schedule.IsZero() || !s.Open || s.isBlocked() || now.Sub(s.Started) <= grace {
		return s, nil
	}
	s.blocked = blocked{At: now, RunStarted: s.Started}
	return s, b.write(job, blockedFile, s.blocked)
}

// End records the result, a failure's text or nothing, and returns the record even if it cannot be stored.
func (r *Run) End(now time.Time, failure string) (Runs, error) {
	r.runs.Open, r.runs.Ended, r.runs.Error = false, now, Redact(failure)
	if failure == "" {
		r.runs.Succeeded = now
	}
	err := r.book.write(r.job, runsFile, r.runs)
	r.book.log(r.job, r.runs)
	return r.runs, errors.Join(err, r.lock.Close())
}

// Withdraw is End for a run that does not count: the earlier record, and any alarm of it, stands again.
func (r *Run) Withdraw() (Runs, error) {
	return r.before, errors.Join(r.book.write(r.job, runsFile, r.before), r.lock.Close())
}

// closeKilled is for a caller that holds the lock.
func (b Book) closeKilled(job string, r *Runs) {
	if !r.Open {
		return
	}
	r.Open, r.Ended, r.Error = false, r.Started, "the run was killed, or the machine stopped, before it ended"
	r.Cause = CauseKilled
	var mark memory.Mark
	_ = b.read(job, markFile, &mark) // there may be none
	if cause := mark.Cause(); cause != "" {
		r.Error = "the run was killed " + cause
	}
}
