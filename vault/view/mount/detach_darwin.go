package mount

import (
	"context"

	"golang.org/x/sys/unix"
)

// detach removes a mount that is in use.
func detach(_ context.Context, dir string) error { return unix.Unmount(dir, unix.MNT_FORCE) }
