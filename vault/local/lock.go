package local

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"
)

// lockEvery is how often a writer that waits looks whether the other one is done.
const lockEvery = 200 * time.Millisecond

// Lock keeps a second writer on this machine away from a device's lane. While another one
// has it, it waits as long as the options say, or for one that yields. A writer that was killed holds no lock.
func (h Home) Lock(ctx context.Context, name string, o Options) (unlock func(), err error) {
	path := filepath.Join(h.VaultDir(name), "lock")
	if unlock, err = LockFile(ctx, path, name, Options{}); !errors.Is(err, ErrBusy) {
		return unlock, err
	}
	o, done := h.askForTurn(ctx, name, o)
	defer done()
	return LockFile(ctx, path, name, o)
}

// LockFile is Lock with any file. Name is the vault's, for errors.
func LockFile(ctx context.Context, path, name string, o Options) (unlock func(), err error) {
	l := flock.New(path)
	ok, err := l.TryLock()
	if err == nil && !ok && o.Wait > 0 {
		if o.Waits != nil {
			o.Waits()
		}
		limited, cancel := context.WithTimeout(ctx, o.Wait)
		defer cancel()
		if ok, err = l.TryLockContext(limited, lockEvery); errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			err = nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("lock vault %s: %w", name, err)
	}
	if !ok {
		return nil, fmt.Errorf("%w (%s)", ErrBusy, name)
	}
	return func() { l.Unlock() }, nil
}
