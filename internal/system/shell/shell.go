package shell

import (
	"context"
	"os"
	"os/exec"
)

// Command prepares a user's command. All of its output goes to standard error, unless that
// has no reader left: the command would die of its first message.
func Command(ctx context.Context, command string) *exec.Cmd {
	c := inShell(ctx, command)
	if !stderrGone() {
		c.Stdout, c.Stderr = os.Stderr, os.Stderr
	}
	CancelChildren(ctx, c)
	return c
}
