package jobcmd

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/typed"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
)

// noScheduler installs nothing: another program starts the jobs, and holdfast expects their runs.
const noScheduler timer.Scheduler = "none"

func (w Work) scheduleInstall(a *cli.App) *cobra.Command {
	var f unattended.Flags
	var repair bool
	c := &cobra.Command{
		Use: "install [JOB...]", Short: "install timers for the jobs that have a schedule",
		Long: "Checks the jobs, then prints, writes and starts a timer for each, and one that runs holdfast\n" +
			"schedule check every hour. No job starts before its next time. Run it again after changing a\n" +
			"schedule; other changes of the file apply at the next run. With --scheduler none, start the jobs\n" +
			"yourself: missed runs still raise an alarm. Each notify route gets a test message.\n" +
			"A job with the keys of log also gets a service, which sends its database's log from now on.\n\n" +
			"After the program has moved, or a timer was turned off, use --repair. It points all installed timers\n" +
			"and services to this program and turns them on, also those of drills, watches, gateways and nodes.\n" +
			"Their times, flags and variables stay.",
		Example: "  holdfast schedule install\n  holdfast schedule install shop --scheduler cron --dry-run",
		RunE: withJobs(a, func(c *cobra.Command, book jobs.Book, all []jobs.Job) error {
			if f.Scheduler != noScheduler && f.Choose(c.Context()) != nil {
				return exit.BadValuef("scheduler", "%q is not systemd, cron, launchd, windows or none", string(f.Scheduler))
			}
			if a.Vault != "" || c.Flags().Changed("retry-lock") {
				return exit.Usagef("a timer takes its settings from the file; set vault and retry-lock there")
			}
			if !f.Dry {
				if err := endDroppedLogs(c.Context(), a, book); err != nil {
					return err
				}
			}
			all, err := w.schedulable(a, c, book, all)
			if err != nil {
				return err
			}
			if err = InstallJobs(c.Context(), a, book, all, f); err == nil && !f.Dry {
				unattended.FollowProgram(c.Context(), a)
				warnWithoutRoute(a, all)
				w.testInstalledRoutes(c.Context(), a, book, all)
			}
			return err
		}),
	}
	f.Add(c.Flags(), "systemd, cron, launchd, windows or none")
	c.Flags().BoolVar(&repair, "repair", false, "only repair the timers and services that are installed")
	install := c.RunE
	c.RunE = func(c *cobra.Command, names []string) error {
		switch {
		case !repair:
			return install(c, names)
		case len(names) > 0 || slices.ContainsFunc([]string{"scheduler", "user", "wait-for-network"}, c.Flags().Changed):
			return exit.Usagef("--repair keeps all settings, so it takes no job and no flag of a timer")
		}
		return repairTimers(c.Context(), a, f.Dry)
	}
	return c
}

// schedulable checks the jobs that have a schedule as a timer will run them: without this shell's choice of vault.
func (w Work) schedulable(a *cli.App, c *cobra.Command, book jobs.Book, all []jobs.Job) (chosen []jobs.Job, err error) {
	for _, j := range all {
		if !j.Schedule.IsZero() {
			chosen, err = append(chosen, j), errors.Join(err, w.checkJob(c.Context(), a, book, j))
		} else if c.Flags().NArg() > 0 {
			err = errors.Join(err, misconfigured(j, errors.New("it has no schedule")))
		} else {
			s, _ := book.State(j.Name, a.Clock())
			warnUninstalled(a, j, s)
		}
	}
	if err == nil && len(chosen) == 0 {
		err = exit.WithHint(errors.New("no job has a schedule"), exit.Config, `add a line such as schedule = "daily 03:30" to a job`)
	}
	return chosen, err
}

func checkTimer(f unattended.Flags) timer.Timer {
	t := unitkind.Check.Timer(homeSuffix(), f.User)
	t.At = jobs.Hourly(47).Calendar()
	t.Args, t.Env = []string{"schedule", "check"}, unattended.ShellEnv(true)
	return t
}

// jobTimer has the cleanup also for a job without an after hook: the file may gain one later.
func jobTimer(j jobs.Job, f unattended.Flags) timer.Timer {
	t, run := unitkind.Job.Timer(j.Name+"-"+homeSuffix(), f.User), remedy.Command{"run", j.Name, "--config", j.File}
	t.What, t.When = t.What+" "+j.Name, t.When+" "+j.Name
	t.At, t.StopLimit = j.Schedule.Calendar(), jobs.StopLimit
	t.Args, t.Cleanup = run.With(unattended.WaitArgs(f.Wait)...), run.With("--finish")
	t.Env = unattended.ShellEnv(true)
	return t
}

// InstallJobs changes nothing if the scheduler cannot express one of the schedules.
func InstallJobs(ctx context.Context, a *cli.App, book jobs.Book, all []jobs.Job, f unattended.Flags) (err error) {
	for _, j := range all {
		if f.Scheduler != noScheduler {
			err = errors.Join(err, f.Check(jobTimer(j, f)))
		}
	}
	if err != nil {
		return err
	}
	if err := installTimer(ctx, a, checkTimer(f), f); err != nil {
		return err
	}
	for _, j := range all {
		if f.Scheduler != noScheduler {
			unattended.WarnUnkept(a, j.Text(jobs.Mount), j.Text(jobs.Before), j.Text(jobs.After), j.Text(jobs.Unmount), j.Value("command"), j.Value("notify.exec"))
		}
		err := installTimer(ctx, a, jobTimer(j, f), f)
		if err == nil && !f.Dry {
			err = recordTimer(ctx, a, book, j, f)
		}
		if err == nil && j.HasLog() {
			err = installLog(ctx, a, book, j, f)
		}
		if err != nil {
			return err
		}
	}
	if f.Dry {
		unattended.SayDry(a)
	} else {
		f.WarnLogout(ctx, a, "schedule")
	}
	return nil
}

// HasTimer reports whether a job's schedule is installed as the file has it, and its timer and its service are still there.
func HasTimer(ctx context.Context, book jobs.Book, j jobs.Job) bool {
	s, _ := book.State(j.Name, time.Time{})
	with := timer.Scheduler(s.Scheduler)
	if s.Schedule.String() != j.Schedule.String() || !with.Valid() {
		return with == noScheduler
	}
	if j.HasLog() && !s.LogRuns {
		return false
	}
	t, err := unattended.Named(JobUnit(j.Name, homeSuffix()), s.User)
	return err == nil && with.Has(ctx, t)
}

func installTimer(ctx context.Context, a *cli.App, t timer.Timer, f unattended.Flags) error {
	if f.Scheduler == noScheduler {
		return nil
	}
	if err := f.Print(a, t); err != nil || f.Dry {
		return err
	}
	return f.Install(ctx, t)
}

// installMessage is printed by schedule install for each job that it has installed.
type installMessage struct {
	Job       string   `json:"job"`
	Scheduler string   `json:"scheduler"`
	Schedule  string   `json:"schedule"`     // as in the configuration file
	Due       cli.Time `json:"due,omitzero"` // the next run
}

func (installMessage) MessageType() string { return "schedule_install" }

// recordTimer notes that runs are expected, and removes the job's timer in another scheduler or under another name.
func recordTimer(ctx context.Context, a *cli.App, book jobs.Book, j jobs.Job, f unattended.Flags) error {
	old, _ := book.State(j.Name, a.Clock())
	t := jobs.Timer{
		Schedule: j.Schedule, Scheduler: string(f.Scheduler), User: f.User && f.Scheduler.Scoped(), Since: old.Now,
		Home: os.Getenv(cli.EnvHome), Suffix: homeSuffix(),
	}
	if old.Scheduler != t.Scheduler || old.User != t.User && f.Scheduler.Scoped() {
		err := removeJobTimers(ctx, book, old)
		if err == nil && old.Log != nil {
			err = removeLogService(ctx, old)
		}
		if err != nil {
			return err
		}
	} else if err := removeNamedTimers(ctx, old, formerSuffixes(old), true); err != nil {
		return err
	}
	if err := errors.Join(book.SetSetup(j.Name, jobSetup(j)), book.SetTimer(j.Name, t)); err != nil {
		return err
	}
	next := j.Schedule.Next(old.Now)
	a.Record(installMessage{j.Name, t.Scheduler, j.Schedule.String(), cli.Time(next)})
	a.Say("job %s is due next at %s; to try it now: %v", j.Name, typed.FormatTime(next), remedy.Command{"run", j.Name})
	return nil
}

func warnWithoutRoute(a *cli.App, all []jobs.Job) {
	for _, j := range all {
		if n := j.Notify(); n.Exec+n.Webhook+n.PingFailure+j.Value("notify.ping-success") == "" && len(n.Mail) == 0 {
			a.WarnAs(messages.WarnNoRoute, "job %s has no notify route: its failures show only in %v and %v", j.Name, remedy.Command{"status"}, remedy.Command{"watch"})
		}
	}
}
