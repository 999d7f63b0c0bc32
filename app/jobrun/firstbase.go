package jobrun

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"time"

	"holdfast/health"
	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
)

// This file lets the service and a person share one run, when both want a base at the same moment.

const (
	pollEvery = 200 * time.Millisecond
	// namingTime is how long a service may take to begin a base, or to name it.
	namingTime = 90 * time.Second
)

// awaitState returns a job's state once it meets a condition, or ctx ends.
func (r Runner) awaitState(ctx context.Context, job string, isReached func(jobs.State) bool) (jobs.State, error) {
	tick := time.NewTicker(pollEvery)
	defer tick.Stop()
	for {
		s, _ := r.Book.State(job, r.Now())
		if isReached(s) {
			return s, nil
		}
		select {
		case <-ctx.Done():
			return s, ctx.Err()
		case <-tick.C:
		}
	}
}

// endOfRun waits until a job does not run, and returns the failure of its last run.
func (r Runner) endOfRun(ctx context.Context, job string) (jobs.State, error) {
	s, err := r.awaitState(ctx, job, func(s jobs.State) bool { return !s.Open })
	if err == nil && s.Error != "" {
		return s, errors.New(s.Error)
	}
	return s, err
}

// makeBase runs the job in another process, so that the service stays small. A run that began earlier may have begun
// before the log did, so it is only waited for.
func (f *follower) makeBase(ctx context.Context) error {
	asked := f.Now()
	if _, err := f.awaitState(ctx, f.name, func(s jobs.State) bool { return !s.Open }); err != nil {
		return err
	}
	run := exec.CommandContext(ctx, f.Program, "run", f.name, "--config", f.file, "--quiet")
	run.Stdout = f.Output
	run.Stderr = f.Output
	run.Cancel = func() error { return run.Process.Signal(syscall.SIGTERM) } // its after hook is still due
	notRun := run.Run()
	s, err := f.endOfRun(ctx, f.name) // another run may have come first
	if s.Started.Before(asked) && notRun != nil {
		return fmt.Errorf("run job %s: %w", f.name, notRun)
	}
	return err
}

// RunToBase is Run, but for a job with a service it returns only when the log names a base. It shares the run that the
// service has begun.
func (r Runner) RunToBase(ctx context.Context, req Request) error {
	s, _ := r.Book.State(req.Job, r.Now())
	if !s.LogRuns {
		return r.Run(ctx, req)
	}
	// A base counts only once the service has begun, which then makes one itself.
	before := s
	starting, cancel := context.WithTimeout(ctx, namingTime)
	defer cancel()
	hasBegun := func(s jobs.State) bool { return s.Open || !s.Started.Equal(before.Started) }
	s, _ = r.awaitState(starting, req.Job, func(s jobs.State) bool { return hasBegun(s) || needsNoBase(s) || s.Log.Error != "" })
	err := jobs.ErrRunning
	if !hasBegun(s) {
		err = r.Run(ctx, req)
	}
	if errors.Is(err, jobs.ErrRunning) {
		_, err = r.endOfRun(ctx, req.Job)
	}
	if err != nil {
		return err
	}
	naming, cancel := context.WithTimeout(ctx, namingTime)
	defer cancel()
	s, err = r.awaitState(naming, req.Job, needsNoBase)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return remedy.Fail(fmt.Errorf("the base of job %s is saved, but no second can be restored yet: %s", s.Name, health.LogTrouble(s)), errkind.None,
		remedy.Stepf("fix that; %v shows when the log works", remedy.Command{"schedule", "list"}))
}

func needsNoBase(s jobs.State) bool { return s.Log == nil || s.Log.Standby || !s.Log.Since.IsZero() }
