package main

import (
	"context"
	"os/exec"
)

// cancelChildren has no process groups to use here: only the shell is killed.
func cancelChildren(context.Context, *exec.Cmd) {}

// outliveOutput has nothing to do here: a broken pipe ends no process.
func outliveOutput() (undo func()) { return func() {} }

func stderrGone() bool { return false }
