package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/internal/system/timer"
	"holdfast/internal/unitkind"
	"holdfast/vault/jobs"
)

func (w Work) ScheduleCommand(a *cli.App) *cobra.Command {
	c := cli.Group(&cobra.Command{
		Use: "schedule", Short: "run the jobs of holdfast.toml at their times",
		Example: "  holdfast schedule install\n  holdfast schedule list",
	})
	unattended.ConfigFlag(c.PersistentFlags(), new(string))
	c.AddCommand(w.scheduleInstall(a), scheduleList(a), w.scheduleCheck(a), scheduleRemove(a))
	return c
}

func scheduleList(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list this machine's jobs with their last and next runs, and its other timers", Args: cli.Exactly(0), Example: "  holdfast schedule list",
		RunE: func(c *cobra.Command, _ []string) error {
			f, err := FindJobs(c)
			if err != nil {
				return err
			}
			listJobs(a, f.Book.Look(a.Clock()))
			if err := listOtherTimers(c.Context(), a); err != nil {
				return err
			}
			if absent(f.Config) {
				return nil
			}
			all, err := jobrun.Load(f.Config, nil)
			for _, j := range all {
				s, _ := f.Book.State(j.Name, a.Clock())
				warnUninstalled(a, j, s)
			}
			return err
		},
	}
}

func listJobs(a *cli.App, all []jobs.State) {
	if len(all) == 0 {
		a.Say("no job has run or is installed on this machine; next: %v", remedy.Command{"schedule", "install"})
	}
	a.ReportEach(all, announce.JobMessageOf, func() { announce.PrintJobs(a, all) })
}

// timerMessage is printed by schedule list for each timer of watch install and drill install.
type timerMessage struct {
	Unit      string `json:"unit"`
	Scheduler string `json:"scheduler"`
}

func (timerMessage) MessageType() string { return "timer" }

func listOtherTimers(ctx context.Context, a *cli.App) error {
	all, err := unattended.Find(ctx, unitkind.Prefix, os.Geteuid() != 0)
	for _, t := range all {
		switch {
		case !unattended.IsTimer(t.Name):
		default:
			a.Reportf(timerMessage{t.Name, string(t.Scheduler)}, "timer %s is installed (scheduler %s)\n", t.Name, string(t.Scheduler))
		}
	}
	return err
}

func (w Work) scheduleCheck(a *cli.App) *cobra.Command {
	var exitCode bool
	c := &cobra.Command{
		Use: "check", Short: "send the alarms of failed, killed and missed runs", Args: cli.Exactly(0), Example: "  holdfast schedule check --exit-code",
		Long: "Sends each alarm that was not delivered yet, and repeats it daily. That needs neither the network\n" +
			"of nodes nor a readable holdfast.toml. Then sends the news of the jobs' vaults, such as requests\n" +
			"to delete, and updates all off-site copies. holdfast schedule install makes this run every hour.\n" +
			"It first runs the hooks after and unmount of a job that a power cut has stopped before them.\n" +
			"A job that has failed because too few nodes answered is started once more when enough do.",
		RunE: func(c *cobra.Command, _ []string) error {
			f, err := FindJobs(c)
			if err != nil {
				return err
			}
			a.Silent = a.Twice
			all, err := w.runner(a, f.Book).Check(c.Context(), f.Config)
			if err != nil {
				return exit.WithHint(err, exit.Failed, "fix the cause and run the same command again: it sends the rest")
			}
			if exitCode {
				return announce.JobAttention(all)
			}
			return nil
		},
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 8 if a job has failed or was missed")
	return c
}

func scheduleRemove(a *cli.App) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use: "remove JOB...", Short: "remove the timers and services of jobs and end their alarms; snapshots stay", Example: "  holdfast schedule remove shop",
		RunE: func(c *cobra.Command, names []string) error {
			if all == (len(names) > 0) {
				return exit.Usagef("name the jobs to remove, or give --all")
			}
			f, err := FindJobs(c)
			if err != nil {
				return err
			}
			for _, name := range names {
				if _, known := f.Book.State(name, a.Clock()); !known {
					return exit.WithRemedy(fmt.Errorf("job %q is not installed and has not run", name), exit.Usage, remedy.Stepf("%v shows the jobs", remedy.Command{"schedule", "list"}))
				}
			}
			for _, s := range f.Book.Look(a.Clock()) {
				if all || slices.Contains(names, s.Name) {
					err = errors.Join(err, removeJob(c.Context(), a, f.Book, s))
				}
			}
			return err
		},
	}
	c.Flags().BoolVar(&all, "all", false, "remove all jobs of this machine")
	return c
}

// removeMessage is printed by schedule remove for each job.
type removeMessage struct {
	Job string `json:"job"`
}

func (removeMessage) MessageType() string { return "schedule_remove" }

func removeJob(ctx context.Context, a *cli.App, book jobs.Book, s jobs.State) error {
	if s.Unread != nil && s.Scheduler == "" {
		a.Warn("the records of job %s cannot be read; if it has the timer %s, remove that by hand", s.Name, JobUnit(s.Name, homeSuffix()))
	}
	if err := endLog(ctx, a, book, s); err != nil {
		return err
	}
	if err := removeJobTimers(ctx, book, s); err != nil {
		return err
	}
	if err := book.Remove(s.Name); err != nil {
		return err
	}
	a.Record(removeMessage{s.Name})
	a.Say("job %s is no longer scheduled or watched", s.Name)
	return nil
}

// removeJobTimers removes a job's timer and, with a scheduler's last job, its hourly check.
func removeJobTimers(ctx context.Context, book jobs.Book, s jobs.State) error {
	last := !slices.ContainsFunc(book.Look(s.Now), func(o jobs.State) bool { return o.Name != s.Name && o.Scheduler == s.Scheduler && o.User == s.User })
	return removeNamedTimers(ctx, s, append(formerSuffixes(s), homeSuffix()), last)
}

func removeNamedTimers(ctx context.Context, s jobs.State, suffixes []string, checkToo bool) (err error) {
	remove := func(name string) error {
		t, err := unattended.Named(name, s.User)
		if with := timer.Scheduler(s.Scheduler); err == nil && with.Valid() {
			return with.Remove(ctx, t)
		}
		return err
	}
	for _, suffix := range suffixes {
		if err = errors.Join(err, remove(JobUnit(s.Name, suffix))); checkToo {
			err = errors.Join(err, remove(CheckUnit(suffix)))
		}
	}
	if err != nil {
		return exit.WithHint(err, exit.Failed, "fix the cause and run the same command again")
	}
	return nil
}
