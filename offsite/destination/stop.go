package destination

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/system/lockfile"
	"holdfast/vault/local"
)

// This file holds how one process interrupts the runs of others. It holds a lock that each run watches, so the request
// ends with that process, and cannot keep later runs from their work.

const (
	stopLock = "stop.lock"
	// stopLook is how often a run looks at that lock.
	stopLook = 250 * time.Millisecond
)

// ErrStopped is the cause with which Stop ends the context of a run.
var ErrStopped = errors.New("the off-site run was stopped by another command")

// Stoppable returns a context that Stop ends. The run must call Background or Foreground, and end when it is over.
func (b Book) Stoppable(ctx context.Context) (_ context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for !b.isHeld(stopLock, (*flock.Flock).TryRLock) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(stopLook):
			}
		}
		cancel(ErrStopped)
	})
	return ctx, func() { cancel(nil); watching.Wait() }
}

// Running returns the books of a home's vaults for which a run works or waits. They serve only Await, Stop, and
// the Settings of List.
func Running(h local.Home) (found []Book) {
	vaults, _ := os.ReadDir(Dir(h)) // most homes have none
	for _, vault := range vaults {
		if b := (Book{dir: filepath.Join(Dir(h), vault.Name())}); b.isRunning() {
			found = append(found, b)
		}
	}
	return found
}

// Await reports whether all runs have ended before ctx.
func (b Book) Await(ctx context.Context) bool {
	for b.isRunning() {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(lockRetry):
		}
	}
	return true
}

// Stop interrupts all runs, and returns when they have let go of their copies. The error is ErrBusy if ctx ends first.
func (b Book) Stop(ctx context.Context) error {
	const readable = 0o644 // root may be the first to stop a user's run
	request := lockfile.NewWith(b.path(stopLock, ""), 0, readable)
	defer request.Close()
	if _, err := request.TryLockContext(ctx, lockRetry); err != nil && ctx.Err() == nil {
		return err
	}
	if !b.Await(ctx) {
		return ErrBusy
	}
	return nil
}

// isRunning looks at the locks in the order in which a run takes them.
func (b Book) isRunning() bool {
	return b.isHeld(waitingLock, (*flock.Flock).TryRLock) || b.isHeld(workingLock, (*flock.Flock).TryLock)
}

// isHeld creates no file.
func (b Book) isHeld(name string, try func(*flock.Flock) (bool, error)) bool {
	lock := flock.New(b.path(name, ""), flock.SetFlag(os.O_RDONLY))
	defer lock.Close()
	isFree, err := try(lock)
	return err == nil && !isFree
}
