package local

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"holdfast/internal/system/lockfile"
)

// lockEvery is how often a writer that waits looks whether the other one is done.
const lockEvery = 200 * time.Millisecond

// Lock keeps a second writer on this machine away from a device's lane. While another one has it or keeps the
// turn, it waits as long as the options say, or for one that yields. A writer that was killed holds no lock.
func (h Home) Lock(ctx context.Context, name string, o Options) (unlock func(), err error) {
	l := lockfile.New(filepath.Join(h.VaultDir(name), "lock"))
	try := func() (bool, error) {
		if !h.mayWrite(name) {
			return false, nil
		}
		ok, err := l.TryLock()
		if ok && !h.mayWrite(name) { // the turn was taken just now
			return false, l.Unlock()
		}
		return ok, err
	}
	if err = awaitLock(ctx, name, Options{}, try); errors.Is(err, ErrBusy) {
		o, done := h.askForTurn(ctx, name, o)
		defer done()
		err = awaitLock(ctx, name, o, try)
	}
	if err != nil {
		return nil, err
	}
	return func() { l.Unlock() }, nil
}

// LockFile is Lock with any file. Name is the vault's, for errors.
func LockFile(ctx context.Context, path, name string, o Options) (unlock func(), err error) {
	l := lockfile.New(path)
	if err := awaitLock(ctx, name, o, l.TryLock); err != nil {
		return nil, err
	}
	return func() { l.Unlock() }, nil
}

func awaitLock(ctx context.Context, name string, o Options, try func() (bool, error)) error {
	ok, err := try()
	if err == nil && !ok && o.Wait > 0 {
		if o.Waits != nil {
			o.Waits()
		}
		for end := time.Now().Add(o.Wait); err == nil && !ok && time.Now().Before(end); {
			select {
			case <-ctx.Done():
				err = ctx.Err()
			case <-time.After(min(lockEvery, time.Until(end))):
				ok, err = try()
			}
		}
	}
	if err != nil {
		return fmt.Errorf("lock vault %s: %w", name, err)
	}
	if !ok {
		return fmt.Errorf("%w (%s)", ErrBusy, name)
	}
	return nil
}
