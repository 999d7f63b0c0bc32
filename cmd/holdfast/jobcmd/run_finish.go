package jobcmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/jobs"
)

// finishJob runs the after hook of a job in a file, if its last run was killed before that.
func finishJob(ctx context.Context, a *cli.App, book jobs.Book, file, name string) error {
	due, err := book.Finish(ctx, name, func() (jobs.Job, error) {
		all, err := LoadJobs(file, []string{name})
		if err != nil {
			return jobs.Job{}, err
		}
		return watchStore(a, book, all[0]).prepared(all[0]), checkName(book, all[0])
	})
	if errors.Is(err, jobs.ErrHook) {
		return exit.WithHint(err, exit.Failed, hintAfterFailed+name)
	}
	if due && err == nil {
		a.Warn("the last run of job %s was killed; its after hook has now run", name)
	}
	return err
}

// finishKilledJobs makes up for the after hooks that a power cut has left undone. A failure stays in the job's alarm.
//
// SPEC: The next hourly check makes up for it
func finishKilledJobs(ctx context.Context, a *cli.App, book jobs.Book) {
	for _, s := range book.Look(a.Clock()) {
		if !s.AfterDue {
			continue
		}
		if err := finishJob(ctx, a, book, s.File, s.Name); err != nil {
			a.Warn("job %s: %v", s.Name, err)
		}
	}
}
