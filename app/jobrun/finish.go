package jobrun

import (
	"context"
	"errors"

	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
)

// Finish runs the hooks after and unmount of a job in a file, if its last run was killed before them.
func (r Runner) Finish(ctx context.Context, file, name string) error {
	var disks *jobDisks
	load := func() (jobs.Job, error) {
		all, err := Load(file, []string{name})
		if err != nil {
			return jobs.Job{}, err
		}
		disks = r.followDisks(all[0])
		return all[0], CheckName(r.Book, all[0])
	}
	due, err := r.Book.Finish(ctx, name, load, func(next jobs.Hook) { disks.freeAfterKill(ctx, next) })
	if disks != nil {
		disks.record(jobs.ErrSignal)
	}
	switch {
	case errors.As(err, new(jobs.AfterError)):
		return remedy.Fail(err, errkind.None, AfterHookFailed(name))
	case errors.Is(err, jobs.ErrHook):
		return remedy.Fail(err, errkind.None, remedy.Stepf("unmount it").When("if the disk is still mounted"), remedy.Stepf("then: %v", remedy.Command{"run", name}))
	case err != nil:
		return err
	}
	for _, hook := range due {
		r.warn("the last run of job %s was killed; its %s hook has now run", name, hook)
	}
	return nil
}

// finishKilledJobs makes up for the hooks that a power cut has left undone. A failure stays in the job's alarm.
//
// SPEC: The next hourly check makes up for it
func (r Runner) finishKilledJobs(ctx context.Context) {
	for _, s := range r.Book.Look(r.Now()) {
		if len(s.DueHooks) == 0 {
			continue
		}
		r.warnOf("job "+s.Name, r.Finish(ctx, s.File, s.Name))
	}
}
