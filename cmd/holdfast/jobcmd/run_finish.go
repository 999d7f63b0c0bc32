package jobcmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
)

// finishJob runs the hooks after and unmount of a job in a file, if its last run was killed before them.
func finishJob(ctx context.Context, a *cli.App, book jobs.Book, file, name string) error {
	var disks *jobDisks
	load := func() (jobs.Job, error) {
		all, err := LoadJobs(file, []string{name})
		if err != nil {
			return jobs.Job{}, err
		}
		disks = followDisks(a, book, all[0])
		return all[0], checkName(book, all[0])
	}
	due, err := book.Finish(ctx, name, load, func(next jobs.Hook) { disks.freeAfterKill(ctx, next) })
	if disks != nil {
		disks.record(jobs.ErrSignal)
	}
	switch {
	case errors.As(err, new(jobs.AfterError)):
		return exit.WithRemedy(err, exit.Failed, hintAfterFailed(name))
	case errors.Is(err, jobs.ErrHook):
		return exit.WithRemedy(err, exit.Failed, remedy.Stepf("unmount it").When("if the disk is still mounted"), remedy.Stepf("then: %v", remedy.Command{"run", name}))
	case err != nil:
		return err
	}
	for _, hook := range due {
		a.Warn("the last run of job %s was killed; its %s hook has now run", name, hook)
	}
	return nil
}

// finishKilledJobs makes up for the hooks that a power cut has left undone. A failure stays in the job's alarm.
//
// SPEC: The next hourly check makes up for it
func finishKilledJobs(ctx context.Context, a *cli.App, book jobs.Book) {
	for _, s := range book.Look(a.Clock()) {
		if len(s.DueHooks) == 0 {
			continue
		}
		if err := finishJob(ctx, a, book, s.File, s.Name); err != nil {
			a.Warn("job %s: %v", s.Name, err)
		}
	}
}
