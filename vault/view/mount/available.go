package mount

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
)

// Available returns an ErrUnavailable that names what this machine lacks for a mount. It mounts
// nothing, so a container may still forbid one.
func Available() error {
	switch runtime.GOOS {
	case "darwin":
		return anyProgram("/Library/Filesystems/macfuse.fs/Contents/Resources/mount_macfuse", "/Library/Filesystems/osxfuse.fs/Contents/Resources/mount_osxfuse")
	case "linux":
		device, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
		device.Close()
		if os.Geteuid() == 0 {
			return nil
		}
		return anyProgram("fusermount3", "fusermount")
	}
	return fmt.Errorf("%w on %s", ErrUnavailable, runtime.GOOS)
}

func anyProgram(names ...string) error {
	for _, name := range names {
		if _, err := exec.LookPath(name); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%w: %s is not installed", ErrUnavailable, names[0])
}
