package jobs

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"time"
)

// afterLimit is how long the hooks after and unmount may each take. They also run when the job's own time is over.
const afterLimit = 15 * time.Minute

// StopLimit is how long a scheduler must wait for a run that it stops: for a checkpoint, the after hook and the alarm.
const StopLimit = afterLimit + 5*time.Minute

// Failures of a run that are not those of backup or forget.
var (
	ErrHook    = errors.New("hook failed")
	ErrTimeout = errors.New("the job did not end within its timeout")
	ErrSignal  = errors.New("the job was stopped by a signal")
)

// HookError is an ErrHook with the hook's name.
type HookError struct {
	error
	Name Hook
}

func (e HookError) Unwrap() error { return e.error }

// AfterError is the failure of the after hook: what the before hook stopped may still be stopped.
type AfterError struct{ error }

func (e AfterError) Unwrap() error { return e.error }

// UnreadError is the failure of a backup that is saved with a safe margin, and lacks only files that could not be read,
// or a sound copy of a database. Keep rules follow it, since they spare the last snapshot that has such a file or copy.
type UnreadError struct{ Err error }

func (e UnreadError) Error() string { return e.Err.Error() }
func (e UnreadError) Unwrap() error { return e.Err }

// Steps carry out the parts of a job.
type Steps struct {
	Shell          func(ctx context.Context, command string, env []string) error
	Backup, Forget func(ctx context.Context) error
}

// Run takes the steps in order. The hooks after and unmount run whatever came before: they undo the other two.
func (j Job) Run(ctx context.Context, s Steps) error {
	inShell := func(ctx context.Context, h Hook, env []string) error { return s.Shell(ctx, j.Text(h), env) }
	return j.run(ctx, j.deadline(), hooks{inShell, inShell}, Work{Backup: s.Backup, Forget: s.Forget})
}

// hooks run a job's shell commands. Each is called only for a hook that the job has.
type hooks struct {
	open, close func(ctx context.Context, h Hook, env []string) error
}

// run holds the order of a job's steps. End is the deadline of those up to the keep rules.
//
// SPEC: A run takes these steps: `mount`, `before`, the backup, `after`, the keep rules, the rest of its work on the disks, and `unmount`.
func (j Job) run(ctx context.Context, end time.Time, h hooks, w Work) error {
	limited, cancel := until(ctx, end)
	defer cancel()
	failure := j.timedOut(limited, unlessPanic(func() error { return j.backUp(limited, h, w) }))
	keep := sync.OnceValue(func() error { return j.keep(limited, w, failure) })
	letGo := func() error {
		if w.Disks == nil {
			return nil
		}
		return unlessPanic(func() error { w.Disks.LetGo(ctx, failure); return nil })
	}
	var unkept, fault error
	if j.mayUnmountInAfter() && w.Disks != nil && w.Disks.GoInAfter(ctx) {
		unkept = keep()
		fault = letGo()
	}
	afterFailed := j.runClosing(ctx, h, After, failure)
	if afterFailed == nil {
		unkept = keep()
	}
	err := joinSome(unkept, failure, afterFailed, fault)
	if j.Text(Unmount) == "" {
		return err
	}
	err = joinSome(err, letGo())
	return joinSome(err, j.runClosing(ctx, h, Unmount, err))
}

// mayUnmountInAfter reports whether the after hook is the job's last one.
func (j Job) mayUnmountInAfter() bool { return j.Text(After) != "" && j.Text(Unmount) == "" }

// joinSome is errors.Join, but returns a single error as it is.
func joinSome(all ...error) error {
	all = slices.DeleteFunc(all, func(err error) bool { return err == nil })
	if len(all) == 1 {
		return all[0]
	}
	return errors.Join(all...)
}

func (j Job) backUp(ctx context.Context, h hooks, w Work) error {
	for _, hook := range []Hook{Mount, Before} {
		if j.Text(hook) == "" {
			continue
		}
		if err := h.open(ctx, hook, j.hookEnv()); err != nil {
			return hookError(hook, err, ctx.Err())
		}
	}
	return w.Backup(ctx)
}

// keep applies the keep rules, given the failure of the backup or of a hook before it.
//
// SPEC: They are skipped if a hook or the backup has failed, unless the backup only lacks files that it could not read,
// or a sound copy of a database.
func (j Job) keep(ctx context.Context, w Work, failure error) error {
	isSaved := failure == nil || errors.As(failure, new(UnreadError))
	if !isSaved || !j.Keeps() {
		return nil
	}
	if err := j.timedOut(ctx, unlessPanic(func() error { return w.Forget(ctx) })); err != nil {
		return fmt.Errorf("the backup is saved, but its keep rules failed: %w", err)
	}
	return nil
}

// runClosing runs after or unmount if the job has it, even if ctx has ended. Failure is that of the run so far.
func (j Job) runClosing(ctx context.Context, h hooks, hook Hook, failure error) error {
	if j.Text(hook) == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), afterLimit)
	defer cancel()
	result := OK
	if failure != nil {
		result = Failed
	}
	err := h.close(ctx, hook, j.closingEnv(result))
	err = hookError(hook, err, ctx.Err())
	if err != nil && hook == After {
		return AfterError{err}
	}
	return err
}

// The variables of hooks. Only after and unmount have the result.
const (
	EnvJob    = "HOLDFAST_JOB"
	EnvResult = "HOLDFAST_JOB_RESULT"
)

func (j Job) hookEnv() []string { return []string{EnvJob + "=" + j.Name} }

func (j Job) closingEnv(r Result) []string { return append(j.hookEnv(), EnvResult+"="+string(r)) }

// hookError takes the hook's error, and that of its context.
func hookError(name Hook, err, ended error) error {
	if err == nil {
		return nil
	}
	return HookError{fmt.Errorf("the %s %w: %w", name, ErrHook, errors.Join(err, ended)), name}
}

// unlessPanic makes an error of a fault in the program, so that the after hook and the alarm still follow.
func unlessPanic(do func() error) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = fmt.Errorf("holdfast has a bug: %v\n%s", fault, debug.Stack())
		}
	}()
	return do()
}

// deadline returns when a run that begins now has had its time; zero if it has no limit.
func (j Job) deadline() time.Time {
	if j.Timeout > 0 {
		return time.Now().Add(j.Timeout)
	}
	return time.Time{}
}

func until(ctx context.Context, deadline time.Time) (context.Context, context.CancelFunc) {
	if deadline.IsZero() {
		return ctx, func() {}
	}
	return context.WithDeadlineCause(ctx, deadline, ErrTimeout)
}

func (j Job) timedOut(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), ErrTimeout) {
		return fmt.Errorf("%w of %s", ErrTimeout, j.Value("timeout"))
	}
	return err
}
