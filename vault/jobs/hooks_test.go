package jobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/system/shell"
)

func logStep(word string) error {
	old, _ := os.ReadFile("log") // absent at first
	return os.WriteFile("log", append(old, word+"\n"...), 0o600)
}

func wantSteps(t *testing.T, want string) {
	t.Helper()
	log, _ := os.ReadFile("log") // absent if there was no step
	if got := strings.Join(strings.Fields(string(log)), " "); got != want {
		t.Errorf("steps %q, want %q", got, want)
	}
}

func jobWithHooks(t *testing.T, before string) (Book, Job) {
	if runtime.GOOS == "windows" {
		t.Skip("needs sh")
	}
	t.Chdir(t.TempDir())
	return OpenBook("."), jobOf(t, shop+"before = '"+before+"'\nafter = 'echo $HOLDFAST_JOB_RESULT >>log'")
}

func TestHooksRunWithinTheTurn(t *testing.T) {
	for fails, want := range map[string]string{"": "turn before backup ok release", "turn": "", "panic": "turn before failed release"} {
		b, j := jobWithHooks(t, "echo before >>log")
		err := b.Perform(t.Context(), j, Work{
			Turn: func(context.Context) (func(), error) {
				if fails == "turn" {
					return nil, os.ErrDeadlineExceeded
				}
				return func() { must(t, logStep("release")) }, logStep("turn")
			},
			Backup: func(context.Context) error {
				if fails == "panic" {
					panic("a fault")
				}
				return logStep("backup")
			},
		})
		if wantSteps(t, want); (err == nil) != (fails == "") {
			t.Errorf("%q fails: %v", fails, err)
		}
	}
}

func TestFailedHookKeepsItsOutput(t *testing.T) {
	b, j := jobWithHooks(t, "echo database is locked >&2; false")
	err := b.Perform(t.Context(), j, Work{Turn: func(context.Context) (func(), error) { return func() {}, nil }})
	if f := (shell.Failure{}); !errors.As(err, &f) || !errors.Is(err, ErrHook) || f.Output != "database is locked\n" {
		t.Errorf("%v: %q", err, f.Output)
	}
	wantSteps(t, "failed")
}

func TestFinishRunsOnlyTheHooksOfAKilledRun(t *testing.T) {
	b, _ := jobWithHooks(t, "true")
	j := jobOf(t, shop+"after = 'echo $HOLDFAST_JOB_RESULT >>log'\nunmount = 'echo unmount >>log'")
	finish := func(want ...Hook) {
		t.Helper()
		if s, _ := b.State(j.Name, hour(1)); !slices.Equal(s.DueHooks, want) {
			t.Errorf("the state says that these hooks are due: %s", s.DueHooks)
		}
		free := func(next Hook) { must(t, logStep("free-"+string(next))) }
		if due, err := b.Finish(t.Context(), j.Name, func() (Job, error) { return j, nil }, free); !slices.Equal(due, want) || err != nil {
			t.Fatal(due, err)
		}
	}
	finish()
	run, err := b.Begin(j.Name, hour(0))
	must(t, errors.Join(err, os.WriteFile(b.duePath(j.Name, After), nil, 0o600), os.WriteFile(b.duePath(j.Name, Unmount), nil, 0o600)))
	finish()
	must(t, run.lock.Close()) // killed
	finish(After, Unmount)
	finish()
	wantSteps(t, "free-after failed free-unmount unmount")
}

// loggedDisks go in the after hook if that is the last one.
type loggedDisks struct{ *testing.T }

func (loggedDisks) GoInAfter(context.Context) bool { return true }
func (d loggedDisks) LetGo(context.Context, error) { must(d.T, logStep("let-go")) }

func TestTheRunnerOwnsTheOrder(t *testing.T) {
	all := []Hook{Mount, Before, After, Unmount}
	for _, c := range []struct {
		hooks []Hook
		fails Hook
		want  string
	}{
		{all, "", "turn mount before backup after ok keep let-go unmount ok release"},
		{all, Mount, "turn mount after failed let-go unmount failed release"},
		{all, Before, "turn mount before after failed let-go unmount failed release"},
		{all, After, "turn mount before backup after ok let-go unmount failed release"},
		{all, Unmount, "turn mount before backup after ok keep let-go unmount ok release"},
		{[]Hook{Unmount}, "", "turn backup keep let-go unmount ok release"},
		{[]Hook{Mount}, "", "turn mount backup keep release"},
		{[]Hook{Before, After}, "", "turn before backup keep let-go after ok release"},
	} {
		b, _ := jobWithHooks(t, "true")
		text := shop + "keep.last = 1\n"
		for _, h := range c.hooks {
			text += fmt.Sprintf("%s = 'echo %[1]s $HOLDFAST_JOB_RESULT >>log; %t'\n", h, h != c.fails)
		}
		j := jobOf(t, text)
		run, err := b.Begin(j.Name, hour(0))
		must(t, err)
		err = b.Perform(t.Context(), j, Work{
			Turn:   func(context.Context) (func(), error) { return func() { must(t, logStep("release")) }, logStep("turn") },
			Backup: func(context.Context) error { return logStep("backup") },
			Forget: func(context.Context) error { return logStep("keep") },
			Disks:  loggedDisks{t},
		})
		wantSteps(t, c.want)
		if failed, _ := errors.AsType[HookError](err); failed.Name != c.fails || len(b.dueHooks(j.Name)) > 0 {
			t.Errorf("%q fails: %v; due are %s", c.fails, err, b.dueHooks(j.Name))
		}
		must(t, run.lock.Close())
	}
}
