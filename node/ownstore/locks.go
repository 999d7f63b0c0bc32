package ownstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/bg"
	"holdfast/internal/system/lockfile"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// The lock files in the home. The system ends a lock with its process, so a crash leaves none behind.
const (
	hostLock    = "host.lock"    // of the one process that runs the nodes
	serviceLock = "service.lock" // of a process that will run them as soon as it can
	usersLock   = "users.lock"   // shared by all that are using the nodes
	changeLock  = "change.lock"  // of the one process that changes the layout
	asleepLock  = "asleep.lock"  // of the host, while the store sleeps
	wakeLock    = "wake.lock"    // asks the host to look at the folders
	stopLock    = "stop.lock"    // asks the process of Serve to end
)

const (
	lookEvery = time.Second           // for disks that come and go, and for requests
	askEvery  = 20 * time.Millisecond // while a command waits
	patience  = time.Minute           // for nodes to start or stop
)

// pauseLock asks the host to keep a seat stopped.
func pauseLock(seat seats.Seat) string { return seat.Name() + ".pause" }

// lock takes a lock for this caller alone. The error may be ErrBusy.
func (s Store) lock(ctx context.Context, name string, wait time.Duration) (unlock func(), err error) {
	file := lockfile.New(s.file(name))
	return func() { _ = file.Close() }, await(ctx, wait, file.TryLock) // closing ends the lock in any case
}

// share takes a lock together with others.
func (s Store) share(ctx context.Context, name string) (unlock func(), err error) {
	file := lockfile.New(s.file(name))
	return func() { _ = file.Close() }, await(ctx, patience, file.TryRLock)
}

// isHeld reports whether a lock is taken, other than shared. It makes no file.
func isHeld(path string) bool {
	file := flock.New(path, flock.SetFlag(os.O_RDONLY))
	defer file.Close()
	free, err := file.TryRLock()
	return err == nil && !free
}

// await asks until it is done or fails. After the wait it returns ErrBusy.
func await(ctx context.Context, wait time.Duration, ask func() (done bool, err error)) error {
	for end := time.Now().Add(wait); ; {
		if done, err := ask(); done || err != nil {
			return err
		}
		if !time.Now().Before(end) {
			return ErrBusy
		}
		if !bg.Sleep(ctx, askEvery) {
			return ctx.Err()
		}
	}
}

// nextLook waits for a moment at which the nodes' loops wake too. It reports false if ctx ends first.
func nextLook(ctx context.Context) bool {
	now := time.Now()
	return bg.Sleep(ctx, now.Truncate(lookEvery).Add(lookEvery).Sub(now))
}

// whileStopped calls work while no process runs some seats. The others go on.
func (s Store) whileStopped(ctx context.Context, l seats.Layout, some []seats.Seat, work func() error) error {
	for _, seat := range some {
		resume, err := s.lock(ctx, pauseLock(seat), patience)
		if err != nil {
			return err
		}
		defer resume()
	}
	for _, seat := range some {
		unlock, err := lockNode(ctx, l, seat)
		if err != nil {
			return fmt.Errorf("stop %s: %w", seat.Name(), err)
		}
		defer unlock()
		defer s.noteFailure(seat, nil) // the work may have removed its cause
	}
	return work()
}

// lockNode waits for a node's own lock, which also keeps out the hosts of other homes.
func lockNode(ctx context.Context, l seats.Layout, seat seats.Seat) (unlock func() error, err error) {
	if checkSeat(l, seat) != nil {
		return func() error { return nil }, nil
	}
	err = await(ctx, patience, func() (bool, error) {
		if unlock, err = nodeconfig.LockFolder(l.NodeDir(seat)); errors.Is(err, nodeconfig.ErrRunning) {
			return false, nil
		}
		return true, err
	})
	if takesNoWrites(err) { // no node can write there either
		return func() error { return nil }, nil
	}
	return unlock, err
}
