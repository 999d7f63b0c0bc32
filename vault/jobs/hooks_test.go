package jobs

import (
	"context"
	"errors"
	"os"
	"runtime"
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

func TestFinishRunsOnlyTheHookOfAKilledRun(t *testing.T) {
	b, j := jobWithHooks(t, "true")
	finish := func(want bool) {
		t.Helper()
		if s, _ := b.State(j.Name, hour(1)); s.AfterDue != want {
			t.Errorf("the state says that the hook is due: %t", s.AfterDue)
		}
		if due, err := b.Finish(t.Context(), j.Name, func() (Job, error) { return j, nil }); due != want || err != nil {
			t.Fatal(due, err)
		}
	}
	finish(false)
	run, err := b.Begin(j.Name, hour(0))
	must(t, errors.Join(err, os.WriteFile(b.afterDue(j.Name), nil, 0o600)))
	finish(false)
	must(t, run.lock.Close()) // killed
	finish(true)
	finish(false)
	wantSteps(t, "failed")
}
