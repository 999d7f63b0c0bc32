package jobs

import (
	"context"
	"errors"
	"fmt"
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
)

// AfterError is the failure of the after hook: what the before hook stopped may still be stopped.
type AfterError struct{ error }

func (e AfterError) Unwrap() error { return e.error }

// Steps carry out the parts of a job.
type Steps struct {
	Shell          func(ctx context.Context, command string, env []string) error
	Backup, Forget func(ctx context.Context) error
}

// Run takes the steps in order. The after hook runs whatever came before: it restarts what was stopped.
//
// SPEC: are skipped unless the hooks and the backup ended with 0
func (j Job) Run(ctx context.Context, s Steps) error {
	if j.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, j.Timeout, ErrTimeout)
		defer cancel()
	}
	err := j.hook(ctx, s, "before")
	if err == nil {
		err = s.Backup(ctx)
	}
	result := OK
	if err = j.timedOut(ctx, err); err != nil {
		result = Failed
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), afterLimit)
	defer cancel()
	if failed := j.hook(cleanup, s, "after", "HOLDFAST_JOB_RESULT="+string(result)); failed != nil {
		return errors.Join(err, AfterError{failed})
	}
	if err != nil || !j.Keeps() {
		return err
	}
	if err := j.timedOut(ctx, s.Forget(ctx)); err != nil {
		return fmt.Errorf("the backup is saved, but its keep rules failed: %w", err)
	}
	return nil
}

func (j Job) hook(ctx context.Context, s Steps, name string, env ...string) error {
	if j.Value(name) == "" {
		return nil
	}
	if err := s.Shell(ctx, j.Value(name), append(env, "HOLDFAST_JOB="+j.Name)); err != nil {
		return fmt.Errorf("the %s %w: %w", name, ErrHook, errors.Join(err, ctx.Err()))
	}
	return nil
}

func (j Job) timedOut(ctx context.Context, err error) error {
	if err != nil && errors.Is(context.Cause(ctx), ErrTimeout) {
		return fmt.Errorf("%w of %s", ErrTimeout, j.Value("timeout"))
	}
	return err
}
