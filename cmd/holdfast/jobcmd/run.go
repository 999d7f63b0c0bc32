package jobcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/jobs"
)

func (w Work) RunCommand(a *cli.App) *cobra.Command {
	var dry, finish, follow bool
	var wait time.Duration
	c := &cobra.Command{
		Use: "run [JOB]", Short: "run a job of holdfast.toml", Args: cli.Between(0, 1),
		Long: "Runs the job's before hook, its backup, its after hook and, if these succeeded, its keep rules.\n" +
			"Its mount hook comes first of all. Its unmount hook comes last, when the job has let go of its disks.\n" +
			"A failure is sent to the job's notify routes, and shows in holdfast status until a run succeeds.\n" +
			"The vault's requests to delete and other news are sent after the run, and its off-site copies follow.\n" +
			"A file's only job needs no name. holdfast config --help describes the file.\n\n" +
			"The exit code is that of backup or forget; 1 for a hook or the timeout, 11 if the job is\n" +
			"already running, 65 for a mistake in the file, and 64 if no job is named and none can be chosen.",
		Example: "  holdfast run shop\n  holdfast run shop --dry-run",
		RunE: func(c *cobra.Command, args []string) error {
			a.Silent = a.Twice
			if finish && dry {
				return exit.Usagef("--finish and --dry-run exclude each other")
			}
			if follow && cmp.Or(dry, finish) {
				return exit.Usagef("--follow excludes --finish and --dry-run")
			}
			f, name, err := chooseJob(c, args)
			if err != nil {
				if isReal := !dry && !finish && !follow; isReal && f.Config != "" {
					w.runner(a, f.Book).TellUnchosen(c.Context(), f.Config, err)
				}
				return err
			}
			runner := w.runner(a, f.Book)
			req := jobrun.Request{File: f.Config, Job: name, Wait: wait, Override: func(j jobs.Job) { override(a, j, overridesOf(a, c)) }}
			switch {
			case follow:
				return followJob(c.Context(), a, runner, req)
			case finish:
				return runner.Finish(c.Context(), f.Config, name)
			case dry:
				return w.previewJob(c.Context(), a, runner, req)
			}
			return runner.Run(c.Context(), req)
		},
	}
	c.Flags().BoolVarP(&dry, "dry-run", "n", false, "show what would be backed up and deleted; run no hook and no dump")
	c.Flags().CountVarP(&a.Verbose, "verbose", "v", "with --dry-run, list each path that would be taken or left out")
	c.Flags().Bool("allow-empty", false, "accept an empty dump, and folders that held files and are now empty, in this run")
	c.Flags().BoolVar(&finish, "finish", false, "only run the hooks after and unmount, and only if the last run was killed before them; timers do this")
	c.Flags().BoolVar(&follow, "follow", false, "send the log of the job's database until stopped, and run the job when that needs a base; a service does this")
	unattended.WaitFlag(c, &wait)
	unattended.ConfigFlag(c.PersistentFlags(), new(string))
	a.LineFlags(c)
	return c
}

// followJob is run --follow. A log has one vault, so only the file names that, also for the runs that make its bases.
func followJob(ctx context.Context, a *cli.App, runner jobrun.Runner, req jobrun.Request) error {
	if a.Vault != "" {
		return exit.Usagef("--follow takes its settings from the file; set vault there")
	}
	if err := os.Unsetenv(cli.EnvVault); err != nil {
		return err
	}
	defer cli.CollectSooner()()
	return runner.Follow(ctx, req.File, req.Job)
}

// chooseJob returns the name that was typed, or else that of the file's only job.
// A missing name that the file cannot supply is a usage error, whatever the cause.
func chooseJob(c *cobra.Command, args []string) (f unattended.JobFiles, name string, err error) {
	f, err = FindJobs(c)
	if len(args) > 0 {
		return f, args[0], err
	}
	if err == nil {
		name, err = onlyJob(f.Config)
	}
	if err != nil {
		return f, "", exit.WithRemedy(err, exit.Usage, exit.Explain(err).Hint...)
	}
	return f, name, nil
}

func onlyJob(file string) (string, error) {
	all, err := jobrun.Load(file, nil)
	if err != nil {
		return "", err
	}
	var names []string
	for _, j := range all {
		names = append(names, j.Name)
	}
	switch len(names) {
	case 0:
		return "", exit.WithRemedy(fmt.Errorf("%s has no job", file), exit.Usage, remedy.Stepf("make one with %v", remedy.Command{"setup", "PATH"}))
	case 1:
		return names[0], nil
	}
	return "", exit.WithRemedy(fmt.Errorf("there are several jobs: %s", strings.Join(names, ", ")), exit.Usage, remedy.Stepf("name one of them: %v", remedy.Command{"run", names[0]}))
}

// Run runs a job of a file in the app's vault, as holdfast run does. For a job with a log, it waits until that names a base.
func (w Work) Run(ctx context.Context, a *cli.App, file, name string) error {
	f, err := unattended.FindJobs(file)
	if err != nil {
		return err
	}
	inVault := func(j jobs.Job) { override(a, j, map[string]string{"vault": a.Vault}) }
	return a.Advised(ctx, "run", w.runner(a, f.Book).RunToBase(ctx, jobrun.Request{File: f.Config, Job: name, Override: inVault}))
}

func (w Work) readRules(a *cli.App, j jobs.Job) (KeepRules, error) {
	p, err := jobProfile(j)
	if err != nil {
		return nil, err
	}
	return w.ReadRules(a, j, p)
}

func (w Work) previewRules(ctx context.Context, a *cli.App, j jobs.Job) (forget.Choice, error) {
	a.Quiet = true // forget would advise --apply
	rules, err := w.readRules(a, j)
	if err != nil {
		return forget.Choice{}, err
	}
	return rules.Preview(ctx)
}

func (w Work) previewJob(ctx context.Context, a *cli.App, runner jobrun.Runner, req jobrun.Request) error {
	j, err := runner.DryRun(req)
	if err != nil {
		return err
	}
	if command := j.Values("command"); len(command) > 0 {
		a.Say("would store the output of %s as %s", command[0], j.Value("stdin-name"))
		err = w.CheckBackup(ctx, a, j)
	} else {
		err = w.Backup(ctx, a, j, true, nil)
	}
	if err != nil || !j.Keeps() {
		return err
	}
	_, err = w.previewRules(ctx, a, j)
	return err
}
