//go:build unix

package main

import (
	"os"
	"os/exec"
	"syscall"
)

// cancelChildren makes the end of a command's context kill what the command has started, too. That takes a
// process group, in which a command could not ask for a password, so it is left out in a terminal.
func cancelChildren(c *exec.Cmd) {
	if tty, err := os.Open("/dev/tty"); err == nil {
		_ = tty.Close() // nothing was written
		return
	}
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}
