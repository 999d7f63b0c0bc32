package mount

import (
	"context"
	"os/exec"

	"golang.org/x/sys/unix"
)

// detach removes a mount that is in use. Only root can do so without a helper.
func detach(ctx context.Context, dir string) error {
	err := unix.Unmount(dir, unix.MNT_DETACH)
	for _, helper := range []string{"fusermount3", "fusermount"} {
		if err == nil || exec.CommandContext(ctx, helper, "-u", "-z", dir).Run() == nil {
			return nil
		}
	}
	return err
}
