package jobrun

import (
	"context"
	"errors"

	"holdfast/internal/notify"
	"holdfast/internal/typed"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
)

// perform runs a job's hooks, its backup and its keep rules.
func (r Runner) perform(ctx context.Context, j jobs.Job, ownVault bool) error {
	if ctx.Err() != nil { // while it waited for the network
		return r.Explain(ctx, j, ctx.Err())
	}
	release, err := r.followMove(ctx, j)
	if err != nil {
		return r.Explain(ctx, j, err)
	}
	isMoving := release != nil
	if isMoving {
		defer release()
	}
	pings := ownVault && !j.HasLog() // a base must not hide the silence of its log, whose service calls the monitor
	if pings {
		r.pingJob(ctx, j, "notify.ping-start")
	}
	r.Events(Began{j})
	if ownVault && !j.Keeps() {
		r.NoteStranded(j, nil)
	}
	copies := r.watchDisks(j)
	defer copies.warnOfMissed()
	disks := r.followDisks(j)
	err = r.Book.Perform(ctx, j, jobs.Work{
		Turn: func(ctx context.Context) (func(), error) { return r.keepTurn(ctx, j) },
		Backup: func(ctx context.Context) error {
			defer copies.release(ctx)
			return r.backUp(ctx, j, ownVault)
		},
		Forget: func(ctx context.Context) error {
			if isMoving { // the history is not there yet
				return nil
			}
			if len(disks.gone()) > 0 {
				r.warn("the keep rules of job %s wait for its next run, because its after hook has unmounted the store's disk", j.Name)
				return nil
			}
			if !ownVault { // an archive may hold copies with the job's tag
				r.warn("the keep rules of job %s are skipped in another vault", j.Name)
				return nil
			}
			return r.Forget(ctx, j)
		},
		Disks: disks, Finisher: disks.finisher(),
	})
	disks.record(err)
	if err != nil {
		return disks.explain(r.Explain(ctx, j, err))
	}
	if pings {
		r.pingJob(ctx, j, "notify.ping-success")
	}
	return nil
}

// keepTurn fails only if the vault stays busy. What else may go wrong, the backup meets too and explains.
func (r Runner) keepTurn(ctx context.Context, j jobs.Job) (release func(), _ error) {
	name, noVault := r.Home.Find(j.Value("vault"))
	wait, noWait := typed.ParseDuration(j.Value("retry-lock"), typed.Minutes)
	if errors.Join(noVault, noWait) != nil {
		return func() {}, nil
	}
	release, err := r.Home.KeepTurn(ctx, name, local.Options{Wait: wait, Waits: func() {
		r.say("another holdfast process is writing to this vault; waiting for it before any hook runs, at most %s (retry-lock)", wait)
	}})
	if err != nil && !errors.Is(err, local.ErrBusy) && ctx.Err() == nil {
		return func() {}, nil
	}
	return release, err
}

// pingJob calls one of a job's ping URLs. A monitor that is down does not fail the backup.
func (r Runner) pingJob(ctx context.Context, j jobs.Job, key string) {
	if url := j.Value(key); url != "" {
		r.warnOf("job "+j.Name+": "+key, notify.PingRoute(url).Send(ctx, notify.Message{}))
	}
}

// NoteStranded records the snapshots that the keep rules of a job can never delete.
func (r Runner) NoteStranded(j jobs.Job, ids []string) {
	r.warnOf("job "+j.Name, r.Book.SetStranded(j.Name, ids))
}
