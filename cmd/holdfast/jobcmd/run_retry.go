package jobcmd

import (
	"cmp"
	"context"
	"errors"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health/situation"
	"holdfast/internal/system/timer"
	"holdfast/vault/jobs"
	"holdfast/vault/replica/lookup"
)

// retryJobs starts the jobs again that have failed for lack of nodes, where enough answer now. It reports whether it has started any.
func retryJobs(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.State) (hasStarted bool) {
	answers := map[string]bool{} // by vault
	for _, s := range all {
		where, mayRetry := retryTarget(book, s)
		if !mayRetry {
			continue
		}
		if _, isAsked := answers[s.Vault]; !isAsked {
			answers[s.Vault] = unattended.Answers(ctx, a, where)
		}
		awaited := awaitedFor(where)
		if !answers[s.Vault] {
			a.Say("job %s will run again when %s", s.Name, awaited)
			continue
		}
		if s, _ = book.State(s.Name, a.Clock()); !book.MayRetry(s) { // the probe and other jobs have taken time
			continue
		}
		a.Say("%s now, so job %s runs again", awaited, s.Name)
		hasStarted = true
		if err := retryJob(ctx, a, book, s); err != nil {
			a.Warn("job %s: %v", s.Name, err)
		}
	}
	return hasStarted
}

// awaitedFor says what a job waits for. The owner of a store knows only its disks.
func awaitedFor(where lookup.Lookup) string {
	home, err := cli.Home()
	if err != nil {
		return nodesAnswer
	}
	if store := situation.OfProfile(home, where.Vault.String()); store.Alone || store.Elsewhere {
		return "the store's disks can be reached"
	}
	return nodesAnswer
}

const nodesAnswer = "enough nodes answer"

// retryTarget returns the vault of a job that may run again. A job whose file cannot be read waits for its turn.
func retryTarget(book jobs.Book, s jobs.State) (_ lookup.Lookup, mayRetry bool) {
	if !book.MayRetry(s) {
		return lookup.Lookup{}, false
	}
	all, err := LoadJobs(s.File, []string{s.Name})
	if err != nil || all[0].MayStopService() {
		return lookup.Lookup{}, false
	}
	p, err := awaitedProfile(all[0])
	return lookup.Lookup{Vault: p.Vault, Bootstrap: p.Bootstrap}, err == nil
}

// retryJob leaves the run to the job's scheduler, which starts no further check while one is busy. Cron does, so there the check runs the job.
func retryJob(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) error {
	t, err := unattended.Named(JobUnit(s.Name, cmp.Or(s.Suffix, homeSuffix())), s.User)
	if err != nil {
		return err
	}
	if err := book.TakeRetry(s); err != nil {
		return err
	}
	if err := timer.Scheduler(s.Scheduler).Start(ctx, t); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return Run(ctx, a, s.File, s.Name)
}
