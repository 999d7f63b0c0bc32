package relocate

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/node/nodeconfig"
)

// This file holds how a move ends a node that no service runs.

const (
	stopName  = "run/stop"
	stopEvery = 500 * time.Millisecond
)

// ErrAsked is the cause of a context that [Stop] has ended.
var ErrAsked = errors.New("the node is moving to another machine")

// Stop asks the node in dir to end, and waits for that. It returns nodeconfig.ErrRunning if ctx ends first.
func Stop(ctx context.Context, dir string) error {
	path := filepath.Join(dir, stopName)
	defer removeStop(dir) // or the node's next start does
	for {
		unlock, err := nodeconfig.LockFolder(dir)
		if err == nil {
			return unlock()
		}
		if !errors.Is(err, nodeconfig.ErrRunning) {
			return err
		}
		if !exists(path) {
			if err := atomicfile.WriteOwned(path, nil, 0o600); err != nil {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(stopEvery / 5):
		}
	}
}

func removeStop(dir string) {
	folder, name := filepath.Split(filepath.Join(dir, stopName))
	_ = inGuarded(folder, func(root *os.Root) error { return root.Remove(name) }) // there is usually none
}

// UntilAsked returns a context for the node in dir, which ends with the cause ErrAsked when [Stop] is called.
func UntilAsked(ctx context.Context, dir string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	path := filepath.Join(dir, stopName)
	removeStop(dir) // a move that was killed has left it
	go func() {     // it is not waited for, since a disk can hang
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(stopEvery):
			}
			if _, err := os.Lstat(path); err == nil {
				cancel(ErrAsked)
			}
		}
	}()
	return ctx, func() { cancel(nil) }
}
