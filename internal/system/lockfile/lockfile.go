package lockfile

import (
	"context"
	"io/fs"
	"os"
	"time"

	"github.com/gofrs/flock"

	"holdfast/internal/system/linkguard"
)

// A Lock is a flock.Flock. Its file is created by the first attempt to take it, in a folder that must exist.
type Lock struct {
	file *flock.Flock
	flag int
	perm fs.FileMode
}

// New returns the lock at path, whose file is private.
func New(path string) *Lock { return NewWith(path, 0, 0o600) }

// NewWith is New with more flags for opening the file, and with its mode.
func NewWith(path string, flag int, perm fs.FileMode) *Lock {
	flag |= os.O_RDONLY
	return &Lock{file: flock.New(path, flock.SetFlag(flag), flock.SetPermissions(perm)), flag: flag, perm: perm}
}

// Path returns the path of the lock's file.
func (l *Lock) Path() string { return l.file.Path() }

// Lock takes the lock for this caller alone, and waits for it without a limit.
func (l *Lock) Lock() error {
	_, err := l.try(func() (bool, error) { return true, l.file.Lock() })
	return err
}

// TryLock takes the lock for this caller alone, and reports false if another has it.
func (l *Lock) TryLock() (bool, error) { return l.try(l.file.TryLock) }

// TryRLock takes the lock together with others, and reports false if another has it alone.
func (l *Lock) TryRLock() (bool, error) { return l.try(l.file.TryRLock) }

// TryLockContext repeats TryLock, with a delay, until it succeeds or fails, or ctx ends.
func (l *Lock) TryLockContext(ctx context.Context, delay time.Duration) (bool, error) {
	return repeat(ctx, delay, l.TryLock)
}

// TryRLockContext repeats TryRLock likewise.
func (l *Lock) TryRLockContext(ctx context.Context, delay time.Duration) (bool, error) {
	return repeat(ctx, delay, l.TryRLock)
}

// Unlock releases the lock, if it is held. Its file stays.
func (l *Lock) Unlock() error { return l.file.Unlock() }

// Close is Unlock.
func (l *Lock) Close() error { return l.Unlock() }

func (l *Lock) try(take func() (bool, error)) (bool, error) {
	if l.file.Locked() || l.file.RLocked() {
		return take()
	}
	f, err := linkguard.OpenFile(l.Path(), l.flag|os.O_CREATE, l.perm)
	if err != nil {
		return false, err
	}
	if err := f.Close(); err != nil {
		return false, err
	}
	return take()
}

func repeat(ctx context.Context, delay time.Duration, try func() (bool, error)) (bool, error) {
	for ctx.Err() == nil {
		if taken, err := try(); taken || err != nil {
			return taken, err
		}
		select {
		case <-ctx.Done():
		case <-time.After(delay):
		}
	}
	return false, ctx.Err()
}
