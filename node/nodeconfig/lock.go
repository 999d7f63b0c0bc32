package nodeconfig

import (
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/internal/errkind"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/system/owner"
)

// ErrRunning says that a node already runs in a folder, or is just being made there.
var ErrRunning = errkind.New(errkind.NodeRuns, "a node is running in this folder")

// LockName is the lock's file in the node's folder.
const LockName = "run/lock"

// LockFolder makes this process the only one that runs or changes the node in dir.
// The operating system gives the lock back when the process ends, however it ends.
func LockFolder(dir string) (unlock func() error, err error) {
	path := filepath.Join(dir, LockName)
	if err := owner.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, fmt.Errorf("lock node: %w", err)
	}
	l := lockfile.NewWith(path, owner.NoFollow, 0o600)
	ok, err := l.TryLock()
	if err != nil {
		return nil, fmt.Errorf("lock node: %w", err)
	}
	if !ok {
		return nil, fmt.Errorf("%w: %s", ErrRunning, dir)
	}
	if err := owner.Take(path); err != nil {
		return nil, errors.Join(fmt.Errorf("lock node: %w", err), l.Close())
	}
	return l.Close, nil
}
