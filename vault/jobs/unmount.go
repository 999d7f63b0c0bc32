package jobs

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
)

// This file holds how a run and its after hook agree on the moment at which the store's disk may go, and the record
// of a disk that has gone.

const (
	workingLock   = "working.lock" // of the run, from the start of its after hook until it has finished in the store
	askingLock    = "asking.lock"  // of a command in that hook, which waits for that
	unmountedFile = "unmounted.json"
	mountingFile  = "mounting.json"

	askEvery = 50 * time.Millisecond
	// unscheduledAbsence is how long a disk may stay away if no missed run would be noticed.
	unscheduledAbsence = 8 * 24 * time.Hour
)

// Ending is a run whose backup is over.
type Ending struct {
	Failure error  // of the before hook or the backup
	Keep    func() // applies the keep rules now if they are due, and not after the hook; the run reports their failure
}

func (e Ending) result() Result {
	if e.Failure != nil {
		return Failed
	}
	return OK
}

// AwaitRun is for a command in a job's after hook. It has the run finish its work in the store, and waits for that.
// It returns at once if the run has done so, or was killed.
func (b Book) AwaitRun(ctx context.Context, job string) error {
	if !validName.MatchString(job) {
		return nil
	}
	asking, working := b.lockNamed(job, askingLock), b.lockNamed(job, workingLock)
	defer asking.Close()
	defer working.Close()
	_, err := asking.TryLockContext(ctx, askEvery)
	if errors.Is(err, fs.ErrNotExist) { // the job belongs to another home
		return nil
	}
	if err == nil {
		_, err = working.TryRLockContext(ctx, askEvery)
	}
	return err
}

// whenAsked calls finish if a command calls AwaitRun before end is called. End waits for it.
func (b Book) whenAsked(job string, finish func()) (end func()) {
	working := b.lockNamed(job, workingLock)
	_, _ = working.TryLock() // without it, the hook finds the store in use, and says so
	ctx, cancel := context.WithCancel(context.Background())
	var waiting sync.WaitGroup
	waiting.Go(func() {
		defer working.Close()
		for bg.Sleep(ctx, askEvery) {
			if b.isAsked(job) {
				finish()
				return
			}
		}
	})
	return func() { cancel(); waiting.Wait() }
}

func (b Book) isAsked(job string) bool {
	asking := b.lockNamed(job, askingLock)
	defer asking.Close()
	isFree, err := asking.TryRLock()
	return err == nil && !isFree
}

func (b Book) lockNamed(job, name string) *lockfile.Lock {
	return lockfile.New(filepath.Join(b.dir, job, name))
}

// SetUnmounted records the folders of the store that a job's after hook has taken away.
func (b Book) SetUnmounted(job string, folders []string) error {
	if len(folders) > 0 {
		return b.write(job, unmountedFile, folders)
	}
	if err := linkguard.Remove(filepath.Join(b.dir, job, unmountedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ExcusesDisk reports whether the folders in Unmounted may be away without an alarm. The job's own alarm stands in.
//
// SPEC: A job without an installed schedule excuses the disk for eight days.
func (s State) ExcusesDisk() bool {
	isWatched := !s.Schedule.IsZero() || s.Now.Sub(s.Started).Abs() < unscheduledAbsence
	return len(s.Unmounted) > 0 && isWatched
}

// Mounting is what a job's hooks were seen to do with the store's disk.
type Mounting struct {
	Mounts  bool // the before hook has brought a missing folder
	Unmount Unmount
}

// Unmount says whether the run got its turn before the after hook took the disk.
type Unmount string

// The ways in which a hook unmounts. The zero value says that the last run has seen neither.
const (
	Announced   Unmount = "announced" // through AwaitRun
	Unannounced Unmount = "unannounced"
)

// Mounting returns what SetMounting has recorded, or zero if the job's file has changed since.
func (b Book) Mounting(j Job) (m Mounting) {
	if !isNewer(j.File, filepath.Join(b.dir, j.Name, mountingFile)) {
		_ = b.read(j.Name, mountingFile, &m) // the next run writes it again
	}
	return m
}

// SetMounting records what a run has seen.
func (b Book) SetMounting(j Job, m Mounting) error {
	if m == b.Mounting(j) {
		return nil
	}
	return b.write(j.Name, mountingFile, m)
}
