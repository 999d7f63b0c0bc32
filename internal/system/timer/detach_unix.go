//go:build unix

package timer

import (
	"os/exec"
	"syscall"
)

// detach lets a command outlive this process and its terminal.
func detach(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
