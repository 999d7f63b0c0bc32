package local

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"holdfast/internal/system/lockfile"
)

// A long job lets other writers go first. Both signals are file locks, so a killed process leaves none behind.
const (
	yieldsName = "lock.yields" // held by the job
	wantedName = "lock.wanted" // shared by the writers that wait for it

	yieldLimit = 5 * time.Minute     // how long they wait at least
	turnLimit  = 30 * 24 * time.Hour // how long the job waits for them
)

var errWanted = errors.New("another writer is waiting")

// Yielding runs a job in turns. A turn takes the writer's lock with the options that it is given, and gives it
// back before it returns. Its context ends when another writer wants the lock; if it then fails, a new turn
// follows that writer. A second such job gets ErrBusy.
func (h Home) Yielding(ctx context.Context, name string, o Options, turn func(context.Context, Options) error) error {
	// askForTurn holds this lock for a moment.
	unlock, err := LockFile(ctx, filepath.Join(h.VaultDir(name), yieldsName), name, Options{Wait: max(o.Wait, 3*lockEvery)})
	if err != nil {
		return err
	}
	defer unlock()
	o.Adds, o.yields, o.Wait = true, true, turnLimit
	for h.awaitWanted(ctx, name, false) {
		during, stop := context.WithCancelCause(ctx)
		watched := make(chan struct{})
		go func() {
			defer close(watched)
			if h.awaitWanted(during, name, true) {
				stop(errWanted)
			}
		}()
		err := turn(during, o)
		stop(nil)
		<-watched
		if err == nil || !errors.Is(context.Cause(during), errWanted) {
			return err
		}
	}
	return ctx.Err()
}

// awaitWanted returns true once some writer waits, or none does; false if ctx ends first.
func (h Home) awaitWanted(ctx context.Context, name string, wanted bool) bool {
	l := lockfile.New(filepath.Join(h.VaultDir(name), wantedName))
	for ctx.Err() == nil {
		free, err := l.TryLock()
		l.Unlock()
		if (err == nil && !free) == wanted {
			return true
		}
		select {
		case <-ctx.Done():
		case <-time.After(lockEvery):
		}
	}
	return false
}

// askForTurn makes a yielding job pause until done is called, and returns options that wait for that.
func (h Home) askForTurn(ctx context.Context, name string, o Options) (_ Options, done func()) {
	job, wanted := lockfile.New(filepath.Join(h.VaultDir(name), yieldsName)), lockfile.New(filepath.Join(h.VaultDir(name), wantedName))
	done = func() { wanted.Unlock() }
	absent, err := job.TryRLock()
	job.Unlock()
	if o.yields || absent || err != nil {
		return o, done
	}
	ctx, cancel := context.WithTimeout(ctx, yieldLimit)
	defer cancel()
	if asked, _ := wanted.TryRLockContext(ctx, lockEvery/7); asked && o.Wait < yieldLimit {
		o.Wait, o.Waits = yieldLimit, nil
	}
	return o, done
}
