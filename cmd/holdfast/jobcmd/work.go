package jobcmd

import (
	"cmp"
	"context"
	"errors"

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
)

// Work is what jobs need of other commands. Each field has the function of that command.
type Work struct {
	Backup       func(ctx context.Context, a *cli.App, j jobs.Job, dryRun bool, stored func(backup.Result)) error
	CheckBackup  func(context.Context, *cli.App, jobs.Job) error
	ReadRules    func(*cli.App, jobs.Job, local.Profile) (KeepRules, error)
	UpdateCopies func(ctx context.Context, a *cli.App, vaultName string) (failed, stopped bool)
	ForwardNews  func(ctx context.Context, a *cli.App, vault string, routes []notify.Route) (unseen, failed error)
	ForwardEnds  func(ctx context.Context, a *cli.App, job string, vault ident.CID, routes []notify.Route, ends []news.News) error
}

// KeepRules are the keep rules of one job, as forget has read them.
type KeepRules interface {
	For(ledger.Charter) deleting.KeepRules
	Preview(context.Context) (forget.Choice, error)
	Apply(ctx context.Context, reason string) error
}

func (w Work) runner(a *cli.App, book jobs.Book) jobrun.Runner {
	r, run := thisstore.Runner(a), jobRun{w, a, book}
	r.Book = book
	r.Events = run.show
	r.Backup = func(ctx context.Context, j jobs.Job, stored func(backup.Result)) error {
		return w.Backup(ctx, a, j, false, stored)
	}
	r.Forget = run.forget
	r.UpdateCopies = func(ctx context.Context, name string) (failed, stopped bool) { return w.UpdateCopies(ctx, a, name) }
	r.StopCopies = func(ctx context.Context) error {
		_, err := unattended.StopOffsite(ctx, a, unattended.ShortRun)
		return err
	}
	r.ForwardNews = func(ctx context.Context, vault string, to []notify.Route) (unseen, failed error) {
		return w.ForwardNews(ctx, a, vault, to)
	}
	r.Restart = run.restart
	r.Explain = run.explain
	r.Describe = run.describe
	r.LacksNodes = func(failed error) bool { return a.Diagnosis().LacksNodes(failed) }
	r.Alarm = alarmOf
	return r
}

// jobRun has the steps of a run that need the command's output.
type jobRun struct {
	work Work
	a    *cli.App
	book jobs.Book
}

func (r jobRun) forget(ctx context.Context, j jobs.Job) error {
	rules, err := r.work.readRules(r.a, j)
	if err != nil {
		return err
	}
	return rules.Apply(ctx, "keep rules of job "+j.Name)
}

// restart leaves the run to the job's scheduler, which starts no further check while one is busy. Cron does, so there the check runs the job.
func (r jobRun) restart(ctx context.Context, s jobs.State) error {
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
