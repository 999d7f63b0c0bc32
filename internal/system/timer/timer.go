package timer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
)

// ErrInexpressible says that a scheduler has no way to write a timer. Nothing was changed.
var ErrInexpressible = errors.New("the scheduler cannot express this timer")

// Timer is a command and when it starts. Name, User, Dir and Former suffice to find or remove one.
type Timer struct {
	Name string
	User bool   // it is this user's, not the machine's
	Dir  string // for scripts and logs, where a scheduler has no place for them
	// Former reports whether a line of the crontab that has no name stands for this timer. It may be nil.
	Former func(line string) bool

	At    Calendar      // or else
	Every time.Duration // see Scheduler.Interval
	Now   time.Time     // no time before it counts as missed

	What, When string   // descriptions of the command and of its times
	Args, Env  []string // the program comes first

	// StopLimit above 0 marks a command that stops and starts other services. It runs while those are up, and
	// has this long to end when it is told to.
	StopLimit time.Duration
	// Cleanup is a command that runs after each end of the first one, where the scheduler can do that. It may be nil.
	Cleanup []string
}

// File is something that an installation writes.
type File struct{ Path, Text string }

func (t Timer) calendar() Calendar {
	if t.At == nil {
		return calendarFor(t.Every)
	}
	return t.At
}

func (t Timer) ownFile(extension string) string { return filepath.Join(t.Dir, t.Name+extension) }

func (t Timer) hasLineBreak() bool {
	return strings.ContainsAny(strings.Join(slices.Concat(t.Args, t.Env, t.Cleanup, []string{t.Dir}), ""), "\r\n")
}

// write creates a missing folder with the given mode.
func write(folderMode fs.FileMode, files ...File) error {
	for _, f := range files {
		if err := atomicfile.MkdirAll(filepath.Dir(f.Path), folderMode); err != nil {
			return err
		}
		if err := atomicfile.WriteFile(f.Path, []byte(f.Text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

func (f File) isWritten() bool {
	old, err := os.ReadFile(f.Path)
	return err == nil && string(old) == f.Text
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func removeFiles(paths ...string) (failed error) {
	for _, path := range paths {
		if exists(path) {
			failed = errors.Join(failed, linkguard.Remove(path))
		}
	}
	return failed
}

// namesIn lists the files of a folder that have an extension, without it.
func namesIn(dir, extension string) (names []string) {
	entries, _ := os.ReadDir(dir) // a folder that cannot be read has no timer of this user
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), extension); ok {
			names = append(names, name)
		}
	}
	return names
}

// tool runs a program and returns its standard output. The error has its messages, in English.
func tool(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var said strings.Builder
	cmd.Stdin, cmd.Stderr, cmd.Env = strings.NewReader(input), &said, toolEnv()
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", strings.Join(args, " "), errors.Join(err, errors.New(strings.TrimSpace(said.String()))))
	}
	return string(out), nil
}

// call is tool without input and output.
func call(ctx context.Context, args ...string) error {
	_, err := tool(ctx, "", args...)
	return err
}
