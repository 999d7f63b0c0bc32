package jobs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
)

// umountScript takes the names of the disks, a command, and the real umount. -ef sees through links and relative paths.
const umountScript = `#!/bin/sh
for word do
	for disk in %s; do
		if [ "$word" -ef "$disk" ]; then
			%s
			break 2
		fi
	done
done
exec %s "$@"
`

// WrapUmount returns the job with an after hook in which umount first runs a shell command, if an argument is one of
// some folders or devices. That holds in the hook's scripts too, since a wrapper is first in its PATH. The unmounting
// follows whatever the command's result. On a machine without umount, and with an error, the job is unchanged.
func (b Book) WrapUmount(j Job, disks []string, command string) (Job, error) {
	wrapper := filepath.Join(b.dir, j.Name, "bin", "umount")
	// The wrapper may be in this process's own PATH, and must not call itself.
	if err := linkguard.Remove(wrapper); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return j, err
	}
	umount, missing := exec.LookPath("umount")
	if hasUmount := missing == nil && runtime.GOOS != "windows"; !hasUmount {
		return j, nil
	}
	if err := linkguard.MkdirAll(filepath.Dir(wrapper), 0o700); err != nil {
		return j, err
	}
	script := fmt.Sprintf(umountScript, shell.Words(disks...), command, shell.Quote(umount))
	if err := linkguard.WriteFile(wrapper, []byte(script), 0o700); err != nil {
		_ = linkguard.Remove(wrapper) // on a full disk it is empty, and would unmount nothing
		return j, err
	}
	folder, err := filepath.Abs(filepath.Dir(wrapper))
	if err != nil {
		return j, err
	}
	j.afterPath = folder + string(os.PathListSeparator) + os.Getenv("PATH")
	return j, nil
}
