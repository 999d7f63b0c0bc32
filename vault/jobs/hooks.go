package jobs

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
)

// afterDueFile exists from the start of a run's before hook to the end of its after hook. It is empty,
// so that a full disk may still have room for it.
const afterDueFile = "after-due"

// Work is what a job does in its vault.
type Work struct {
	// Turn waits until no other command writes to the vault, and keeps them waiting until release is called.
	Turn           func(ctx context.Context) (release func(), err error)
	Backup, Forget func(ctx context.Context) error

	// BeforeAfter is called before the after hook, and OnStop while that hook waits in Book.AwaitRun. Both or neither are nil.
	BeforeAfter, OnStop func(Ending)
}

// Perform is Job.Run with this machine's shell, for a caller that has begun a run. A job with a before hook keeps
// the turn from start to end: it does not wait with its service stopped, and its after hook does not start
// a service that the next job has stopped. Without the turn neither hook runs.
//
// SPEC: A job takes the vault's lock before it runs `before`
func (b Book) Perform(ctx context.Context, j Job, w Work) error {
	ctx, cancel := j.limited(ctx)
	defer cancel()
	if j.Value("before") != "" {
		release, err := w.Turn(ctx)
		if err != nil {
			return j.timedOut(ctx, err)
		}
		defer release()
	}
	outer := ctx
	h := hooks{before: func(ctx context.Context, text string, env []string) error {
		return j.hook(text, env).Run(ctx)
	}}
	if j.Value("after") != "" {
		var undo *shell.Undo
		ctx, undo = shell.Owe(ctx, j.afterHook())
		_ = linkguard.WriteFile(b.afterDue(j.Name), nil, 0o600) // it matters only if this process and the standby are killed
		h.before = func(ctx context.Context, text string, env []string) error {
			return undo.Do(ctx, j.hook(text, env))
		}
		h.after = func(ctx context.Context, e Ending) error {
			defer linkguard.Remove(b.afterDue(j.Name))
			return b.runAfter(ctx, j, undo, w, e)
		}
	}
	err := j.run(ctx, h, w.Backup, w.Forget)
	if err != nil && errors.Is(ctx.Err(), context.Canceled) && outer.Err() == nil {
		return errors.Join(ErrSignal, err)
	}
	return err
}

// runAfter runs the after hook, whatever the work around it does.
func (b Book) runAfter(ctx context.Context, j Job, undo *shell.Undo, w Work, e Ending) error {
	var fault error
	guarded := func(step func(Ending)) func() {
		return func() { fault = errors.Join(fault, unlessPanic(func() error { step(e); return nil })) }
	}
	err := withinAfterLimit(ctx, func(ctx context.Context, aside func(func())) error {
		if w.OnStop != nil {
			aside(guarded(w.BeforeAfter))
			defer b.whenAsked(j.Name, func() { aside(guarded(w.OnStop)) })()
		}
		return undo.Run(ctx, j.afterEnv(e.result()))
	})
	return errors.Join(err, fault)
}

// afterHook has the variables for a run that was killed.
func (j Job) afterHook() shell.Hook {
	return j.hook(j.Value("after"), j.afterEnv(Failed))
}

func (j Job) hook(text string, env []string) shell.Hook {
	return shell.Hook{Text: text, Env: env, Dir: j.Dir()}
}

func (b Book) afterDue(job string) string { return filepath.Join(b.dir, job, afterDueFile) }

func (b Book) owesAfter(job string) bool {
	_, err := os.Stat(b.afterDue(job))
	return err == nil
}

// Finish runs the after hook of a job whose last run was killed between its hooks, and reports whether
// there was such a run. Only then is load called. It is for a scheduler that kills all processes of a run,
// and for a machine that has lost power. A hook that fails stays due until the next run.
func (b Book) Finish(ctx context.Context, job string, load func() (Job, error)) (due bool, err error) {
	if !validName.MatchString(job) || !b.owesAfter(job) {
		return false, nil
	}
	lock := b.lock(job)
	if free, err := lock.TryRLock(); !free { // the hook is due in a run that goes on
		return false, err
	}
	defer lock.Close()
	j, err := load()
	if err != nil {
		return true, err
	}
	ctx, undo := shell.Owe(ctx, j.afterHook())
	err = withinAfterLimit(ctx, func(ctx context.Context, _ func(func())) error { return undo.Run(ctx, j.afterEnv(Failed)) })
	if err != nil {
		return true, AfterError{err}
	}
	return true, linkguard.Remove(b.afterDue(job))
}
