//go:build unix

package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// cancelInTerminal kills a command that shares this process's group, and after a time limit its
// descendants too. Ctrl-C has reached those by itself, and they may be cleaning up.
func cancelInTerminal(ctx context.Context, p *os.Process) error {
	isLate := errors.Is(errors.Join(ctx.Err(), context.Cause(ctx)), context.DeadlineExceeded)
	if isLate && p.Signal(syscall.SIGSTOP) == nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		for pid := range stopDescendants(ctx, p.Pid) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may be another user's
		}
	}
	return p.Kill()
}

// stopDescendants suspends and returns the processes below a suspended one, so that none starts another unseen.
func stopDescendants(ctx context.Context, root int) map[int]bool {
	found := map[int]bool{}
	for known := -1; known < len(found) && ctx.Err() == nil; {
		known = len(found)
		for pid, parent := range processParents(ctx) {
			if !found[pid] && (parent == root || found[parent]) {
				found[pid] = true
				_ = syscall.Kill(pid, syscall.SIGSTOP) // it may be another user's
			}
		}
	}
	return found
}

// processParents returns the parent of each process that can be seen.
func processParents(ctx context.Context) map[int]int {
	files, _ := filepath.Glob("/proc/[1-9]*/stat") // the pattern is valid
	if len(files) == 0 {
		return parentsFromPS(ctx)
	}
	if self, _ := os.Readlink("/proc/self"); self != strconv.Itoa(os.Getpid()) {
		return nil // the numbers are those of another namespace
	}
	parents := map[int]int{}
	for _, file := range files {
		stat, _ := os.ReadFile(file) // empty if the process has ended
		afterName := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(file))); err == nil && len(afterName) > 1 {
			parents[pid], _ = strconv.Atoi(afterName[1])
		}
	}
	return parents
}

func parentsFromPS(ctx context.Context) map[int]int {
	out, _ := exec.CommandContext(ctx, "/bin/ps", "-A", "-o", "pid=", "-o", "ppid=").Output() // without it, only the command is killed
	parents := map[int]int{}
	for line := range strings.Lines(string(out)) {
		var pid, parent int
		if _, err := fmt.Sscan(line, &pid, &parent); err == nil && pid > 0 {
			parents[pid] = parent
		}
	}
	return parents
}
