//go:build unix

package ownstore

import (
	"os"
	"os/exec"
	"syscall"
)

// inheritedFiles is how many descriptors are closed in the child. A script's lock or pipe among them would else stay
// open for as long as the nodes run.
const inheritedFiles = 240

func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.ExtraFiles = make([]*os.File, inheritedFiles)
}
