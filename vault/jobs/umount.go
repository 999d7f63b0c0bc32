package jobs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
)

// unmountScript takes a program's name, the names of the disks, a command, and the real program.
// -ef sees through links and relative paths.
const unmountScript = `#!/bin/sh
case "%s $*" in *umount* | *unmount* | *eject*)
	for word do
		for disk in %s; do
			if [ "$word" -ef "$disk" ]; then
				%s
				break 2
			fi
		done
	done
esac
exec %s "$@"
`

// unmounters are the programs through which a hook unmounts a disk.
func unmounters() []string {
	return []string{"umount", "eject", "udisksctl", "diskutil", "sudo", "doas"}
}

// WrapUnmounting returns the job with an after hook that runs a shell command before it unmounts one of some folders
// or devices. That holds in the hook's scripts too, since wrappers are first in its PATH. The unmounting follows
// whatever the command's result. On Windows, and with an error, the job is unchanged.
func (b Book) WrapUnmounting(j Job, disks []string, command string) (Job, error) {
	if runtime.GOOS == "windows" {
		return j, nil
	}
	folder, err := filepath.Abs(filepath.Join(b.dir, j.Name, "bin"))
	if err != nil {
		return j, err
	}
	// The folder may be in this process's own PATH, and a wrapper must not call itself.
	if err := linkguard.RemoveAll(folder); err != nil {
		return j, err
	}
	if err := linkguard.MkdirAll(folder, 0o700); err != nil {
		return j, err
	}
	for _, name := range unmounters() {
		program, err := exec.LookPath(name)
		if err != nil {
			continue // the hook cannot run it either
		}
		script := fmt.Sprintf(unmountScript, name, shell.Words(disks...), command, shell.Quote(program))
		if err := linkguard.WriteFile(filepath.Join(folder, name), []byte(script), 0o700); err != nil {
			return j, errors.Join(err, linkguard.RemoveAll(folder)) // on a full disk it is empty, and would unmount nothing
		}
	}
	j.afterPath = folder + string(os.PathListSeparator) + os.Getenv("PATH")
	return j, nil
}
