package shell

import (
	"context"
	"io"
	"os"
	"os/exec"
	"syscall"
)

func inShell(ctx context.Context, command string) *exec.Cmd { return inCmd(ctx, "", command) }

// inCmd writes the command line itself: Go escapes quotes with backslashes, which cmd does not understand.
// With /S, cmd removes the outer quotes and no others.
func inCmd(ctx context.Context, options, command string) *exec.Cmd {
	c := exec.CommandContext(ctx, "cmd")
	c.SysProcAttr = &syscall.SysProcAttr{CmdLine: "cmd " + options + `/S /C "` + command + `"`}
	return c
}

// command prepares the hook. A shielded one does not get Ctrl-C.
func (h Hook) command(ctx context.Context, shielded bool) *exec.Cmd {
	line, delayed := cmdLine(h.Text)
	options := ""
	if delayed {
		options = "/V:ON "
	}
	c := inCmd(ctx, options, line)
	if shielded {
		c.SysProcAttr.CreationFlags = syscall.CREATE_NEW_PROCESS_GROUP
	}
	return c
}

func askedToStop(*os.ProcessState) bool { return false }

func connect(c *exec.Cmd, out io.Writer) (read func(wait func())) {
	c.Stdout, c.Stderr, c.WaitDelay = out, out, outputGrace
	return func(wait func()) { wait() }
}

// standby does nothing here. The script of a scheduled task runs the hook after a crash.
type standby struct{}

func startStandby(Hook) standby { return standby{} }

func (*standby) killFirst(int) {}
func (*standby) dismiss()      {}
func (*standby) leave()        {}
