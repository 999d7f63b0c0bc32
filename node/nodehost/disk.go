package nodehost

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"holdfast/internal/bg"
	"holdfast/node/nodeconfig"
)

// This file holds when the disk with a node's whole folder counts as gone, and as back.

const (
	diskLookEvery = 2 * time.Second
	// diskPatience is how long a node runs on without its folder, so that it can send its alert. It must then close
	// its files, since some file systems cannot be mounted again while one is open.
	diskPatience = 3 * time.Minute
)

// ErrDiskGone says that a node's folder is missing, or is no longer the one that the node has opened.
var ErrDiskGone = errors.New("the disk with the node's folder is away")

// DiskAway reports whether the system cannot show a node's configuration, as on a disk that is not mounted.
func DiskAway(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, nodeconfig.ConfigName))
	return err != nil
}

// AwaitDisk waits until a node's folder is there, and reports false if ctx ends first. It writes nothing.
func AwaitDisk(ctx context.Context, dir string) bool {
	for DiskAway(dir) {
		if !bg.Sleep(ctx, diskLookEvery) {
			return false
		}
	}
	return true
}

// WhileOnDisk returns a context that ends with the cause ErrDiskGone when the open node in dir must be opened anew.
func WhileOnDisk(ctx context.Context, dir string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	lock := filepath.Join(dir, nodeconfig.LockName)
	if held, err := os.Stat(lock); err == nil {
		go func() { cancel(watchLock(ctx, lock, held)) }() // it is not waited for, since a disk can hang
	}
	return ctx, func() { cancel(nil) }
}

func watchLock(ctx context.Context, lock string, held fs.FileInfo) error {
	var away time.Duration
	for bg.Sleep(ctx, diskLookEvery) {
		found, err := os.Stat(lock)
		if err != nil {
			away += diskLookEvery
		}
		isBack := err == nil && (away > 0 || !os.SameFile(held, found))
		if isBack || away >= diskPatience {
			return ErrDiskGone
		}
	}
	return nil
}
