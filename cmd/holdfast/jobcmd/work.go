package jobcmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"holdfast/app/backup"
	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/timer"
	"holdfast/ledger"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/replica/lookup"
)

// Work is what jobs need of other commands. Each field has the function of that command.
type Work struct {
	Backup          func(ctx context.Context, a *cli.App, j jobs.Job, dryRun bool, stored func(backup.Result)) error
	CheckBackup     func(context.Context, *cli.App, jobs.Job) error
	ReadRules       func(*cli.App, jobs.Job, local.Profile) (KeepRules, error)
	UpdateCopies    func(ctx context.Context, a *cli.App, vaultName string) (failed, stopped bool)
	RunWaitingDrill func(ctx context.Context, a *cli.App, job, vault string) error
	ForwardNews     func(ctx context.Context, a *cli.App, vault string, routes []notify.Route) (unseen, failed error)
	ForwardEnds     func(ctx context.Context, a *cli.App, job string, vault ident.CID, routes []notify.Route, ends []news.News) error
}

// KeepRules are the keep rules of one job, as forget has read them.
type KeepRules interface {
	For(ledger.Charter) deleting.KeepRules
	Preview(context.Context) (forget.Choice, error)
	Apply(ctx context.Context, reason string) error
}

func (w Work) runner(a *cli.App, book jobs.Book) jobrun.Runner {
	h, _ := cli.Home()          // the jobs were found there
	store, _ := thisstore.Of(a) // likewise
	r := jobRun{w, a, book}
	return jobrun.Runner{Home: h, Book: book, Store: store, Options: a.Options(), Now: a.Clock, Program: a.Program, Commands: r, Failures: r, Events: r.show}
}

// jobRun implements jobrun.Commands and jobrun.Failures.
type jobRun struct {
	work Work
	a    *cli.App
	book jobs.Book
}

func (r jobRun) Backup(ctx context.Context, j jobs.Job, stored func(backup.Result)) error {
	return r.work.Backup(ctx, r.a, j, false, stored)
}

func (r jobRun) Forget(ctx context.Context, j jobs.Job) error {
	rules, err := r.work.readRules(r.a, j)
	if err != nil {
		return err
	}
	return rules.Apply(ctx, "keep rules of job "+j.Name)
}

func (r jobRun) RunWaitingDrill(ctx context.Context, job, vault string) error {
	return r.work.RunWaitingDrill(ctx, r.a, job, vault)
}

// Restart leaves the run to the job's scheduler, which starts no further check while one is busy. Cron does, so there the check runs the job.
func (r jobRun) Restart(ctx context.Context, s jobs.State) error {
	t, err := unattended.Named(JobUnit(s.Name, cmp.Or(s.Suffix, homeSuffix())), s.User)
	if err != nil {
		return err
	}
	if err := r.book.TakeRetry(s); err != nil {
		return err
	}
	if err := timer.Scheduler(s.Scheduler).Start(ctx, t); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return r.work.Run(ctx, r.a, s.File, s.Name)
}

func (r jobRun) UpdateCopies(ctx context.Context, vaultName string) (failed, stopped bool) {
	return r.work.UpdateCopies(ctx, r.a, vaultName)
}

func (r jobRun) StopCopies(ctx context.Context) error {
	_, err := unattended.StopOffsite(ctx, r.a, unattended.ShortRun)
	return err
}

func (jobRun) Routes(s jobs.Setup) []notify.Route { return unattended.RoutesOf(s) }

func (r jobRun) ForwardNews(ctx context.Context, vault string, routes []notify.Route) (unseen, failed error) {
	return r.work.ForwardNews(ctx, r.a, vault, routes)
}

func (r jobRun) Await(ctx context.Context, where lookup.Lookup, limit time.Duration) {
	unattended.AwaitVault(ctx, r.a, where, limit)
}

func (r jobRun) Answers(ctx context.Context, where lookup.Lookup) bool {
	return unattended.Answers(ctx, r.a, where)
}

func (jobRun) ReleaseStore(ctx context.Context) { thisstore.Release(ctx) }

func (r jobRun) StopStore(ctx context.Context) error { return thisstore.Stop(ctx, r.a) }

func (r jobRun) BeginCheck(name, vault string) jobrun.Check {
	return thisstore.BeginCheck(r.a, name, vault)
}
