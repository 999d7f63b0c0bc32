//go:build unix

package shell

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// CancelChildren makes the end of a command's context kill what the command has started, too. That takes a
// process group, in which a command could not ask for a password, so a terminal has its own way.
func CancelChildren(ctx context.Context, c *exec.Cmd) {
	if tty, err := os.Open("/dev/tty"); err == nil {
		_ = tty.Close() // nothing was written
		c.Cancel = func() error { return cancelInTerminal(ctx, c.Process) }
		return
	}
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}

// OutliveOutput keeps this process alive when its pipe breaks, as by Ctrl-C on `| tee`, or a closed terminal
// sends a second hangup. The signals are caught, since children would inherit ignoring them.
func OutliveOutput() (undo func()) {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, AndHangup(syscall.SIGPIPE)...)
	return func() { signal.Stop(caught) }
}

// stderrGone reports whether standard error is a pipe, socket or terminal whose other end is closed.
func stderrGone() bool {
	fds := []unix.PollFd{{Fd: 2, Events: unix.POLLOUT}}
	_, err := unix.Poll(fds, 0)
	return err == nil && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
}
