//go:build unix

package shell

import (
	"context"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"
)

// A database that a drill's command has started does not outlive the time limit.
func TestCancelledCommandLeavesNoChild(t *testing.T) {
	if tty, err := os.Open("/dev/tty"); err == nil {
		_ = tty.Close()
		t.Skip("in a terminal only a time limit kills the children")
	}
	leavesNoChild(t, func(*exec.Cmd) {})
}

func TestTimeoutInTerminalLeavesNoChild(t *testing.T) {
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	leavesNoChild(t, func(c *exec.Cmd) {
		c.SysProcAttr, c.Cancel = nil, func() error { return cancelInTerminal(expired, c.Process) }
	})
}

func TestParentsFromPS(t *testing.T) {
	if _, err := os.Stat("/bin/ps"); err != nil {
		t.Skip("needs ps")
	}
	if got := parentsFromPS(t.Context())[os.Getpid()]; got != os.Getppid() {
		t.Errorf("parent %d, want %d", got, os.Getppid())
	}
}

func leavesNoChild(t *testing.T, prepare func(*exec.Cmd)) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := Command(ctx, "(sleep 120 & echo; wait) & wait")
	prepare(c)
	c.Stdout = w
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = w.Close(), r.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	cancel()
	if _, err := io.ReadAll(r); err != nil || c.Wait() == nil {
		t.Errorf("the child still holds the pipe, or the command passed: %v", err)
	}
}
