package jobs

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"holdfast/internal/notify"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
)

// ErrWritable refuses a file that would let another user run commands as this one.
var ErrWritable = linkguard.ErrWritable

const fileLimit = 1 << 20

// AlarmDir returns the folder for the alarm command of a file's jobs. The command is stored, so it outlives
// the file's refusal, and may name a script by a relative path.
//
// SPEC: If the file's folder is gone or another user can write to it, `notify.exec` runs in `HOLDFAST_HOME`
func AlarmDir(file, home string) string {
	if dir := filepath.Dir(file); linkguard.CheckTrusted(file) == nil || linkguard.CheckTrusted(dir) == nil { // Windows accepts a file in any folder
		return dir
	}
	return home
}

// AlarmShell runs the commands of a file's [notify] tables; without a file or a home, in the current folder.
func AlarmShell(file, home string) notify.Shell {
	return func(ctx context.Context, command string) *exec.Cmd {
		c := shell.Command(ctx, command)
		if file != "" && home != "" {
			c.Dir = AlarmDir(file, home)
		}
		return c
	}
}

func readTrusted(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	if err := linkguard.CheckTrusted(path); err != nil {
		return nil, fmt.Errorf("%s is refused: %w", path, err)
	}
	return typed.ReadFile(path, fileLimit)
}
