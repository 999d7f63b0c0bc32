package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/vault/jobs"
)

func scheduleCommand(a *app) *cobra.Command {
	c := group(&cobra.Command{
		Use: "schedule", Short: "run the jobs of holdfast.toml at their times", GroupID: groupMerchant,
		Example: "  holdfast schedule install\n  holdfast schedule list",
	})
	configFlag(c)
	c.AddCommand(scheduleInstall(a), scheduleList(a), scheduleCheck(a), scheduleRemove(a))
	return c
}

func scheduleList(a *app) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "list this machine's jobs with their last and next runs", Args: exactly(0), Example: "  holdfast schedule list",
		RunE: func(c *cobra.Command, _ []string) error {
			f, err := findJobs(c)
			if err != nil {
				return err
			}
			a.listJobs(f.book.Look(time.Now()))
			if absent(f.config) {
				return nil
			}
			all, err := loadJobs(f.config, nil)
			for _, j := range all {
				s, _ := f.book.State(j.Name, time.Now())
				a.warnUninstalled(j, s)
			}
			return err
		},
	}
}

func (a *app) listJobs(all []jobs.State) {
	if len(all) == 0 {
		a.say("no job has run or is installed on this machine; next: holdfast schedule install")
	}
	if !a.json {
		a.printJobs(all)
		return
	}
	for _, fields := range jobsJSON(all) {
		fields["message_type"] = "job"
		a.emit(fields)
	}
}

func scheduleCheck(a *app) *cobra.Command {
	var exitCode bool
	c := &cobra.Command{
		Use: "check", Short: "send the alarms of failed, killed and missed runs", Args: exactly(0), Example: "  holdfast schedule check --exit-code",
		Long: "Sends each alarm that was not delivered yet, and repeats it daily. holdfast schedule install makes\n" +
			"this run every hour. It needs neither the network of nodes nor a readable holdfast.toml.",
		RunE: func(c *cobra.Command, _ []string) error {
			f, err := findJobs(c)
			if err != nil {
				return err
			}
			a.silent = a.twice
			all := f.book.Look(time.Now())
			a.listJobs(all)
			for _, s := range all {
				err = errors.Join(err, s.Unread, tellJob(c.Context(), f.book, withCurrentRoutes(s, f.config)))
			}
			if err != nil {
				return withHint(err, exitFailed, "fix the cause and run the same command again: it sends the rest")
			}
			if exitCode {
				return jobAttention(all)
			}
			return nil
		},
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 8 if a job has failed or was missed")
	return c
}

func scheduleRemove(a *app) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use: "remove JOB...", Short: "remove the timers of jobs and end their alarms; snapshots stay", Example: "  holdfast schedule remove shop",
		RunE: func(c *cobra.Command, names []string) error {
			if all == (len(names) > 0) {
				return usagef("name the jobs to remove, or give --all")
			}
			f, err := findJobs(c)
			if err != nil {
				return err
			}
			for _, name := range names {
				if _, known := f.book.State(name, time.Now()); !known {
					return withHint(fmt.Errorf("job %q is not installed and has not run", name), exitUsage, "holdfast schedule list shows the jobs")
				}
			}
			for _, s := range f.book.Look(time.Now()) {
				if all || slices.Contains(names, s.Name) {
					err = errors.Join(err, a.removeJob(c, f.book, s))
				}
			}
			return err
		},
	}
	c.Flags().BoolVar(&all, "all", false, "remove all jobs of this machine")
	return c
}

func (a *app) removeJob(c *cobra.Command, book jobs.Book, s jobs.State) error {
	if s.Unread != nil && s.Scheduler == "" {
		a.warn("the records of job %s cannot be read; if it has the timer %s, remove that by hand", s.Name, jobUnit(s.Name, homeSuffix()))
	}
	if err := removeJobTimers(c, book, s); err != nil {
		return err
	}
	if err := book.Remove(s.Name); err != nil {
		return err
	}
	if a.json {
		a.emit(map[string]any{"message_type": "schedule_remove", "job": s.Name})
	}
	a.say("job %s is no longer scheduled or watched", s.Name)
	return nil
}

// removeJobTimers removes a job's timer and, with a scheduler's last job, its hourly check.
func removeJobTimers(c *cobra.Command, book jobs.Book, s jobs.State) error {
	last := !slices.ContainsFunc(book.Look(s.Now), func(o jobs.State) bool { return o.Name != s.Name && o.Scheduler == s.Scheduler && o.User == s.User })
	return removeNamedTimers(c, s, append(formerSuffixes(s), homeSuffix()), last)
}

func removeNamedTimers(c *cobra.Command, s jobs.State, suffixes []string, checkToo bool) (err error) {
	with, ok := schedulers()[s.Scheduler]
	if !ok {
		return nil
	}
	for _, suffix := range suffixes {
		err = errors.Join(err, with.remove(c, timer{unit: jobUnit(s.Name, suffix), user: s.User}))
		if checkToo {
			err = errors.Join(err, with.remove(c, timer{unit: checkUnit(suffix), user: s.User}))
		}
	}
	if err != nil {
		return withHint(err, exitFailed, "fix the cause and run the same command again")
	}
	return nil
}
