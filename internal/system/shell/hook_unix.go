//go:build unix

package shell

import (
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"
)

func inShell(ctx context.Context, command string) *exec.Cmd {
	return exec.CommandContext(ctx, "sh", "-c", command)
}

// inHookShell prefers bash, still named sh: many versions of dash lack pipefail.
func inHookShell(ctx context.Context, script string) *exec.Cmd {
	c := inShell(ctx, script)
	if bash, err := exec.LookPath("bash"); err == nil {
		c.Path = bash
	}
	return c
}

func (h Hook) script() string {
	return "(set -o pipefail) 2>/dev/null && set -o pipefail; set -e; " + h.Text
}

// command prepares the hook. A shielded one that shares a terminal ignores the terminal's signals.
func (h Hook) command(ctx context.Context, shielded bool) *exec.Cmd {
	c := inHookShell(ctx, h.script())
	if CancelChildren(ctx, c); shielded && c.SysProcAttr == nil {
		c.Args[2] = "trap '' HUP INT QUIT; " + c.Args[2]
	}
	return c
}

// askedToStop reports whether a shell, or its last command, ended by a signal that asks for that.
func askedToStop(p *os.ProcessState) bool {
	sig := syscall.Signal(p.ExitCode() - 128)
	if status, ok := p.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		sig = status.Signal()
	}
	return slices.Contains([]syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM}, sig)
}

// relayScript passes its input to this process, after that to standard error, and after that to nowhere.
const relayScript = `trap '' HUP INT QUIT TERM; command -p cat || command -p cat >&2 || command -p cat >/dev/null`

// connect leads a command's output to out through a process of its own, which reads for as long as anything
// writes. The command, and a service that it leaves running, can then outlive this process without a broken pipe.
// Read copies the output while wait waits for the command. Without a relay the output is dropped.
func connect(c *exec.Cmd, out io.Writer) (read func(wait func())) {
	from, to, err := os.Pipe()
	if err != nil {
		return func(wait func()) { wait() }
	}
	defer to.Close()
	relay := inShell(context.Background(), relayScript)
	relay.Dir, relay.Stdout, relay.Stderr = c.Dir, to, os.Stderr
	in, err := startDetached(relay)
	if err != nil {
		_ = from.Close() // nothing was read
		return func(wait func()) { wait() }
	}
	c.Stdout, c.Stderr = in, in
	return func(wait func()) {
		defer from.Close()
		copied := make(chan error)
		go func() {
			_, err := io.Copy(out, from)
			copied <- err
		}()
		wait()
		grace := outputGrace
		if c.ProcessState != nil && c.ProcessState.ExitCode() > 0 { // the last lines say why, and a busy machine is slow to pass them on
			grace *= 10
		}
		_, _ = in.Close(), from.SetReadDeadline(time.Now().Add(grace))
		if <-copied == nil {
			_ = relay.Wait() // it has no result
		} else {
			_ = relay.Process.Release() // it ends with the service
		}
	}
}

// startDetached starts a command in a session of its own, and returns its standard input.
func startDetached(c *exec.Cmd) (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	c.Stdin, c.SysProcAttr = r, &syscall.SysProcAttr{Setsid: true}
	if err := c.Start(); err != nil {
		_ = w.Close() // nothing was written
		return nil, err
	}
	return w, nil
}
