//go:build unix

package main

import (
	"context"
	"io"
	"os"
	"testing"
	"time"
)

// A database that a drill's command has started does not outlive the time limit.
func TestCancelledCommandLeavesNoChild(t *testing.T) {
	if tty, err := os.Open("/dev/tty"); err == nil {
		_ = tty.Close()
		t.Skip("in a terminal only the shell is killed")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := shellCommand(ctx, "sleep 120 & echo; wait")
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
