//go:build unix

package shell

import (
	"os"
	"os/exec"
	"syscall"
)

// inheritedFiles is how many descriptors are closed in the child. A script's lock or pipe among them would else stay
// open for as long as it runs.
const inheritedFiles = 240

// Detach makes a command outlive this process and its terminal, with none of the files that this one has inherited.
func Detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.ExtraFiles = make([]*os.File, inheritedFiles)
}
