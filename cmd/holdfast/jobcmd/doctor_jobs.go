package jobcmd

import (
	"os"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/backup/servers"
	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/vault/jobs"
)

func (e *examination) jobs(c *cobra.Command) {
	f, err := FindJobs(c)
	if err != nil {
		e.failed("configuration", err)
		return
	}
	stopped := e.timers(c.Context())
	if absent(f.Config) && !c.Flags().Changed("config") && os.Getenv(unattended.EnvConfig) == "" {
		e.note(node.Skipped, "configuration", remedy.Stepf("%v shows how to schedule backups", remedy.Command{"config", "--help"}), "there is no %s", f.Config)
	} else {
		e.configuration(c, f)
	}
	for _, s := range f.Book.Look(e.a.Clock()) {
		e.runs(s, slices.Contains(stopped, s.Name))
	}
}

func (e *examination) configuration(c *cobra.Command, f unattended.JobFiles) {
	all, err := jobrun.Load(f.Config, nil)
	if err != nil {
		e.failed("configuration", err)
	}
	e.backedUpKeys(all)
	for _, j := range all {
		if j.Value("vault") == "" {
			j.Override("vault", os.Getenv(cli.EnvVault), "environment: "+cli.EnvVault)
		}
		if err := e.work.checkJob(c.Context(), e.a, f.Book, j); err != nil {
			e.failed("configuration", err)
			continue
		}
		e.good("configuration", "job %s is valid", j.Name)
		e.unheld(j)
		if !j.HasLog() && servers.TakesGlobalLock(c.Context(), j.Values("command")) {
			e.note(node.Dubious, "configuration", remedy.Stepf("add %q to its command in %s", servers.WithoutGTIDs, j.File),
				"job %s takes a global lock on a MySQL with GTIDs, which stops all writes behind a long query", j.Name)
		}
		e.links(c.Context(), j, all)
		s, _ := f.Book.State(j.Name, e.a.Clock())
		if text, next := logMismatch(j, s); text != "" {
			e.note(node.Dubious, "schedule", next, "%s", text)
		}
		switch {
		case j.Schedule.String() == s.Schedule.String():
		case j.Schedule.IsZero():
			e.note(node.Dubious, "schedule", remedy.Command{"schedule", "remove", j.Name}.Step(), "job %s has no schedule, but %q is still installed", j.Name, s.Schedule)
		default:
			e.note(node.Dubious, "schedule", remedy.Command{"schedule", "install", j.Name, "--config", j.File}.Step(), "the schedule %q of job %s is not installed", j.Schedule, j.Name)
		}
	}
}

// runs checks a job's past runs, and that its timer will find it again. Stopped says that the timer has a finding.
func (e *examination) runs(s jobs.State, stopped bool) {
	switch _, err := jobrun.Load(s.File, []string{s.Name}); {
	case s.Alarm() != "", s.Log != nil && !s.LogRuns:
		e.note(node.Bad, "schedule", health.JobNext(s), "%s", health.JobText(s))
	case err != nil && !s.Schedule.IsZero():
		e.failed("schedule", err)
	case !stopped:
		e.good("schedule", "%s", health.JobText(s))
	}
}
