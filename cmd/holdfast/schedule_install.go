package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault/jobs"
)

// noScheduler installs nothing: another program starts the jobs, and holdfast expects their runs.
const noScheduler = "none"

// scheduleFlags are the flags of `schedule install`.
type scheduleFlags struct {
	scheduler string
	user, dry bool
}

func scheduleInstall(a *app) *cobra.Command {
	var f scheduleFlags
	c := &cobra.Command{
		Use: "install [JOB...]", Short: "install timers for the jobs that have a schedule",
		Long: "Checks the jobs, then prints, writes and starts a timer for each, and one that runs holdfast\n" +
			"schedule check every hour. Run it again after changing a schedule; other changes of the file apply\n" +
			"at the next run. With --scheduler none, start the jobs yourself: missed runs still raise an alarm.",
		Example: "  holdfast schedule install\n  holdfast schedule install shop --scheduler cron --dry-run",
		RunE: a.withJobs(func(c *cobra.Command, book jobs.Book, all []jobs.Job) error {
			if _, ok := schedulers()[f.scheduler]; !ok && f.scheduler != noScheduler {
				return usagef("--scheduler: %q is not systemd, cron, launchd, windows or none", f.scheduler)
			}
			if a.vault != "" || c.Flags().Changed("retry-lock") {
				return usagef("a timer takes its settings from the file; set vault and retry-lock there")
			}
			all, err := a.schedulable(c, book, all)
			if err != nil {
				return err
			}
			return a.installJobs(c, book, all, f)
		}),
	}
	c.Flags().StringVar(&f.scheduler, "scheduler", systemScheduler(), "systemd, cron, launchd, windows or none")
	c.Flags().BoolVar(&f.user, "user", os.Geteuid() != 0, "install for this user instead of system-wide")
	c.Flags().BoolVarP(&f.dry, "dry-run", "n", false, "only print what would be written")
	return c
}

// schedulable checks the jobs that have a schedule as a timer will run them: without this shell's choice of vault.
func (a *app) schedulable(c *cobra.Command, book jobs.Book, all []jobs.Job) (chosen []jobs.Job, err error) {
	for _, j := range all {
		if !j.Schedule.IsZero() {
			chosen, err = append(chosen, j), errors.Join(err, a.checkJob(c.Context(), book, j))
		} else if c.Flags().NArg() > 0 {
			err = errors.Join(err, misconfigured(j, errors.New("it has no schedule")))
		} else {
			s, _ := book.State(j.Name, time.Now())
			a.warnUninstalled(j, s)
		}
	}
	if err == nil && len(chosen) == 0 {
		err = withHint(errors.New("no job has a schedule"), exitConfig, `add a line such as schedule = "daily 03:30" to a job`)
	}
	return chosen, err
}

func checkTimer(user bool) timer {
	return timer{
		unit: checkUnit(homeSuffix()), user: user, at: jobs.Hourly(47), what: "schedule", args: []string{"schedule", "check"},
		service: "Report failed and missed holdfast jobs", timer: "Check holdfast's jobs every hour",
	}
}

func (a *app) installJobs(c *cobra.Command, book jobs.Book, all []jobs.Job, f scheduleFlags) error {
	check := checkTimer(f.user)
	if err := a.installTimer(c, check, f); err != nil {
		return err
	}
	for _, j := range all {
		err := a.installTimer(c, timer{
			unit: jobUnit(j.Name, homeSuffix()), user: f.user, hooks: true, at: j.Schedule, args: []string{"run", j.Name, "--config", j.File},
			service: "Run the holdfast job " + j.Name, timer: "Start the holdfast job " + j.Name + " on schedule",
		}, f)
		if err == nil && !f.dry {
			err = a.recordTimer(c, book, j, f)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case f.dry:
		a.say("nothing was written; next: run the same command without --dry-run")
	case f.scheduler == "systemd":
		a.warnLogout(check)
	case f.user && (f.scheduler == "launchd" || f.scheduler == "windows"):
		a.warn("the jobs run only while you are logged in; an administrator can install them with --user=false")
	}
	return nil
}

// recordTimer notes that runs are expected, and removes the job's timer in another scheduler or under another name.
func (a *app) recordTimer(c *cobra.Command, book jobs.Book, j jobs.Job, f scheduleFlags) error {
	old, _ := book.State(j.Name, time.Now())
	if old.Scheduler != f.scheduler || old.User != f.user && schedulers()[f.scheduler].scoped {
		if err := removeJobTimers(c, book, old); err != nil {
			return err
		}
	} else if err := removeNamedTimers(c, old, formerSuffixes(old), true); err != nil {
		return err
	}
	t := jobs.Timer{Schedule: j.Schedule, Scheduler: f.scheduler, User: f.user && schedulers()[f.scheduler].scoped, Since: old.Now}
	t.Home, t.Suffix = os.Getenv(envHome), homeSuffix()
	if err := errors.Join(book.SetSetup(j.Name, jobSetup(j)), book.SetTimer(j.Name, t)); err != nil {
		return err
	}
	next := j.Schedule.Next(old.Now)
	if a.json {
		a.emit(map[string]any{"message_type": "schedule_install", "job": j.Name, "scheduler": f.scheduler, "schedule": j.Schedule.String(), "due": next})
	}
	a.say("job %s is due next at %s; to try it now: holdfast run %s", j.Name, next.Format(time.DateTime), j.Name)
	if n := j.Notify(); n.Exec+n.Webhook+n.PingFailure+j.Value("notify.ping-success") == "" && len(n.Mail) == 0 {
		a.warn("job %s has no notify route: its failures show only in holdfast status and holdfast watch", j.Name)
	}
	return nil
}

func (a *app) installTimer(c *cobra.Command, t timer, f scheduleFlags) error {
	with, ok := schedulers()[f.scheduler]
	if !ok {
		return nil
	}
	t.env = deliveryEnv("hooks")
	t, err := t.resolved()
	if err != nil {
		return err
	}
	if strings.ContainsAny(strings.Join(slices.Concat(t.args, t.env), ""), "\r\n") {
		return usagef("a path or variable for the timer contains a line break")
	}
	if err := a.printTimer(with, t, f.dry); err != nil || f.dry {
		return err
	}
	if err := with.install(c, t); err != nil {
		return withHint(fmt.Errorf("%s is not running: %w", t.unit, err), exitFailed, "fix the cause and run the same command again, or choose another --scheduler")
	}
	return nil
}

// printTimer prints what is written, without a proxy's login.
func (a *app) printTimer(with scheduler, t timer, dry bool) error {
	t.env = slices.Clone(t.env)
	for i, v := range t.env {
		t.env[i] = withoutLogin(v)
	}
	files, err := with.files(t)
	for _, file := range files {
		if a.json {
			a.emit(map[string]any{"message_type": "schedule_file", "unit": t.unit, "path": file.path, "text": file.text, "dry_run": dry})
			continue
		}
		a.printf("# %s\n", fileName(file.path))
		err = errors.Join(err, a.printFile(file.text+"\n"))
	}
	return err
}
