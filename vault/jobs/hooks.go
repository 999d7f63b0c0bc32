package jobs

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
)

// Hook is the key of a shell command that a job runs around its backup.
type Hook string

// The hooks, in the order in which they run.
const (
	Mount   Hook = "mount"
	Before  Hook = "before"
	After   Hook = "after"
	Unmount Hook = "unmount"
)

// closingHooks returns those that run whatever came before.
func closingHooks() []Hook { return []Hook{After, Unmount} }

// Text returns the commands of a hook; empty if the job has none.
func (j Job) Text(h Hook) string { return j.Value(string(h)) }

// Prepares reports whether a hook runs before the backup.
func (j Job) Prepares() bool { return j.Text(Mount)+j.Text(Before) != "" }

// CleansUp reports whether a hook runs after the backup.
func (j Job) CleansUp() bool { return j.Text(After)+j.Text(Unmount) != "" }

// Work is what a job does in its vault.
type Work struct {
	// Turn waits until no other command writes to the vault, and keeps them waiting until release is called.
	Turn           func(ctx context.Context) (release func(), err error)
	Backup, Forget func(ctx context.Context) error
	Disks          Disks // may be nil

	// Finisher is a shell command that calls Book.Finish for the job. If this process dies, that runs in place of
	// the after hook, since a shell alone cannot free a disk. It may be empty.
	Finisher string
}

// Disks are those that a job's hooks may unmount. The job's timeout does not end the contexts.
type Disks interface {
	// GoInAfter is asked once the backup has ended, if after is the job's last hook. It reports whether that may take one.
	GoInAfter(ctx context.Context) bool
	// LetGo does the work that needs them and otherwise follows the run, and frees them for the next hook.
	// Failure is that of the backup, or of a hook before it.
	LetGo(ctx context.Context, failure error)
}

// Perform is Job.Run with this machine's shell, for a caller that has begun a run. A job with other hooks than after
// keeps the turn from start to end: it does not wait with its service stopped, and neither starts a service that
// the next job has stopped, nor takes that job's disk. Without the turn no hook runs.
//
// SPEC: A job takes the vault's lock before it runs `mount` or `before`
func (b Book) Perform(ctx context.Context, j Job, w Work) error {
	end := j.deadline()
	if j.Prepares() || j.Text(Unmount) != "" {
		limited, cancel := until(ctx, end)
		defer cancel()
		release, err := w.Turn(limited)
		if err != nil {
			return j.timedOut(limited, err)
		}
		defer release()
	}
	if !j.CleansUp() {
		open := func(ctx context.Context, h Hook, env []string) error { return j.inShell(j.Text(h), env).Run(ctx) }
		return j.run(ctx, end, hooks{open: open}, w)
	}
	owing, undo := shell.Owe(ctx, j.inShell(cmp.Or(w.Finisher, j.Text(After)), j.closingEnv(Failed)))
	err := b.runOwing(owing, end, j, undo, w)
	if err != nil && owing.Err() != nil && ctx.Err() == nil {
		return errors.Join(ErrSignal, err)
	}
	return err
}

// runOwing runs a job whose closing hooks are due even if this process dies. It ends the Undo.
func (b Book) runOwing(ctx context.Context, end time.Time, j Job, undo *shell.Undo, w Work) error {
	for _, h := range closingHooks() {
		if j.Text(h) != "" {
			_ = linkguard.WriteFile(b.duePath(j.Name, h), nil, 0o600) // it matters only if this process is killed
		}
	}
	owesOnlyAfter := w.Finisher == "" && j.Text(Unmount) == ""
	if !owesOnlyAfter {
		defer undo.Drop()
	}
	return j.run(ctx, end, hooks{
		open: func(ctx context.Context, h Hook, env []string) error { return undo.Do(ctx, j.inShell(j.Text(h), env)) },
		close: func(ctx context.Context, h Hook, env []string) error {
			defer linkguard.Remove(b.duePath(j.Name, h))
			if owesOnlyAfter {
				return undo.Run(ctx, env)
			}
			return undo.RunPart(ctx, j.inShell(j.Text(h), env))
		},
	}, w)
}

func (j Job) inShell(text string, env []string) shell.Hook {
	return shell.Hook{Text: text, Env: env, Dir: j.Dir()}
}

// dueFile exists from the start of a run to the end of a closing hook. It is empty, so that a full disk may still
// have room for it.
func dueFile(h Hook) string { return string(h) + "-due" }

func (b Book) duePath(job string, h Hook) string { return filepath.Join(b.dir, job, dueFile(h)) }

func (b Book) dueHooks(job string) []Hook {
	return slices.DeleteFunc(closingHooks(), func(h Hook) bool {
		_, err := os.Stat(b.duePath(job, h))
		return err != nil
	})
}

// Finish runs the closing hooks that a job's last run was killed before, and returns which these were. Only then is
// load called, and free before each of them. It is for a scheduler that kills all processes of a run, and for
// a machine that has lost power. An after hook that fails stays due until the next run. Unmount is tried once,
// since a restart has unmounted the disk already.
func (b Book) Finish(ctx context.Context, job string, load func() (Job, error), free func(next Hook)) (due []Hook, err error) {
	if !validName().MatchString(job) || len(b.dueHooks(job)) == 0 {
		return nil, nil
	}
	lock := b.lock(job)
	if isFree, err := lock.TryRLock(); !isFree { // the hooks are due in a run that goes on
		return nil, err
	}
	defer lock.Close()
	due = b.dueHooks(job)
	j, err := load()
	if err != nil {
		return due, err
	}
	run := hooks{close: func(ctx context.Context, h Hook, env []string) error {
		free(h)
		ctx, undo := shell.Owe(ctx, j.inShell(j.Text(h), env))
		return undo.Run(ctx, env)
	}}
	for _, h := range due {
		failed := j.runClosing(ctx, run, h, ErrSignal)
		if failed == nil || h == Unmount {
			failed = joinSome(failed, b.settle(job, h))
		}
		err = joinSome(err, failed)
	}
	return due, err
}

// settle records that a hook is no longer due. Another process may have finished the same run.
func (b Book) settle(job string, h Hook) error {
	if err := linkguard.Remove(b.duePath(job, h)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
