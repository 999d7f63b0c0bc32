package jobcmd

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/jobrun"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
)

// turnOffLog takes the log out of a job. A job that makes only bases goes with it.
func (ch *jobChange) turnOffLog(c *cobra.Command, file, name string) error {
	ctx := c.Context()
	var others []string
	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != "no-continuous" && f.Name != "dry-run" {
			others = append(others, "--"+f.Name)
		}
	})
	if len(others) > 0 {
		return exit.Usagef("--no-continuous cannot be used with %s; make that change in a command of its own", others[0])
	}
	found, err := jobrun.Load(file, []string{name})
	if err != nil {
		return err
	}
	j := found[0]
	s, _ := ch.book.State(name, ch.a.Clock())
	if !j.HasLog() && s.Log == nil {
		return exit.Usagef("job %s keeps no log of a database; %v shows the jobs", name, remedy.Command{"schedule", "list"})
	}
	isOnlyBase := j.HasLog() && !j.TakesBaseFlags()
	d, err := jobs.OpenDraft(file)
	if err != nil {
		return unchanged(err)
	}
	if isOnlyBase {
		d, err = d.WithoutJob(name)
	} else {
		d, err = d.WithEdits(jobs.LogKeys{}.Edits(name)...)
	}
	if err != nil {
		return unchanged(err)
	}
	m := messages.ConfigChange{Job: name, File: file, Excluded: []string{}, Untold: []string{}, DryRun: ch.timers.Dry}
	if !m.DryRun {
		s.Setup = jobSetup(j)
		if err := endLog(ctx, ch.a, ch.book, s); err != nil {
			return err
		}
		if err := d.Save(); err != nil {
			return unchanged(err)
		}
	}
	if isOnlyBase && !m.DryRun {
		s.Log = nil
		if err := removeJob(ctx, ch.a, ch.book, s); err != nil {
			return err
		}
		ch.a.Say("job %s made only the log's bases, so it is removed; they stay until you forget them: %v", name, remedy.Command{"snapshots", "--tag", j.Tag()})
	}
	ch.print(m)
	return nil
}
