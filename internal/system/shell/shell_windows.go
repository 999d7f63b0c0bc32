package shell

import (
	"context"
	"os/exec"
)

// CancelChildren has no process groups to use here: only the shell is killed.
func CancelChildren(context.Context, *exec.Cmd) {}

// OutliveOutput has nothing to do here: a broken pipe ends no process.
func OutliveOutput() (undo func()) { return func() {} }

func stderrGone() bool { return false }
