package jobs

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"
)

// afterLimit is how long the after hook may take. It also runs when the job's own time is over.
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
	Name string // before or after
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

// Run takes the steps in order. The after hook runs whatever came before: it restarts what was stopped.
func (j Job) Run(ctx context.Context, s Steps) error {
	ctx, cancel := j.limited(ctx)
	defer cancel()
	after := func(ctx context.Context, e Ending) error {
		return withinAfterLimit(ctx, func(ctx context.Context, _ func(func())) error {
			return s.Shell(ctx, j.Value("after"), j.afterEnv(e.result()))
		})
	}
	return j.run(ctx, hooks{s.Shell, after}, s.Backup, s.Forget)
}

// hooks run a job's two shell commands. Each is called only if the job has that command.
type hooks struct {
	before func(ctx context.Context, command string, env []string) error
	after  func(ctx context.Context, e Ending) error
}

// SPEC: They are skipped if a hook or the backup has failed, unless the backup only lacks files that it could not read,
// or a sound copy of a database.
func (j Job) run(ctx context.Context, h hooks, backup, forget func(context.Context) error) error {
	err := j.timedOut(ctx, unlessPanic(func() error {
		if before := j.Value("before"); before != "" {
			if err := h.before(ctx, before, j.hookEnv()); err != nil {
				return hookError("before", err, ctx.Err())
			}
		}
		return backup(ctx)
	}))
	isSaved := err == nil || errors.As(err, new(UnreadError))
	keep := sync.OnceValue(func() error {
		if !isSaved || !j.Keeps() {
			return nil
		}
		return j.timedOut(ctx, unlessPanic(func() error { return forget(ctx) }))
	})
	if j.Value("after") != "" {
		if failed := h.after(ctx, Ending{Failure: err, Keep: func() { _ = keep() }}); failed != nil {
			return errors.Join(err, AfterError{failed})
		}
	}
	if failed := keep(); failed != nil {
		return errors.Join(fmt.Errorf("the backup is saved, but its keep rules failed: %w", failed), err)
	}
	return err
}

// withinAfterLimit runs the after hook, even if ctx has ended. The time of work that is given to aside does not count.
func withinAfterLimit(ctx context.Context, hook func(ctx context.Context, aside func(work func())) error) error {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cancel(nil)
	limit := time.AfterFunc(afterLimit, func() { cancel(context.DeadlineExceeded) })
	defer limit.Stop()
	err := hook(ctx, func(work func()) {
		limit.Stop()
		defer limit.Reset(afterLimit)
		work()
	})
	return hookError("after", err, context.Cause(ctx))
}

// The variables of hooks. Only the after hook has the result.
const (
	EnvJob    = "HOLDFAST_JOB"
	EnvResult = "HOLDFAST_JOB_RESULT"
)

func (j Job) hookEnv() []string { return []string{EnvJob + "=" + j.Name} }

func (j Job) afterEnv(r Result) []string {
	env := append(j.hookEnv(), EnvResult+"="+string(r))
	if j.afterPath != "" {
		env = append(env, "PATH="+j.afterPath)
	}
	return env
}

// hookError takes the hook's error, and that of its context.
func hookError(name string, err, ended error) error {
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

func (j Job) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	if j.Timeout > 0 {
		return context.WithTimeoutCause(ctx, j.Timeout, ErrTimeout)
	}
	return ctx, func() {}
}

func (j Job) timedOut(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), ErrTimeout) {
		return fmt.Errorf("%w of %s", ErrTimeout, j.Value("timeout"))
	}
	return err
}
