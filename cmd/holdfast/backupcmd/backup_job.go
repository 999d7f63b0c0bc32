package backupcmd

import (
	"context"
	"errors"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

// ForJob makes a job's backup, or only shows what it would store.
func ForJob(ctx context.Context, outer *cli.App, j jobs.Job, dryRun bool) error {
	a := outer.ForJob()
	if dryRun {
		a.Verbose = outer.Verbose
	}
	return cli.InJobKeys(j, runForJob(ctx, a, j, dryRun))
}

// CheckJob checks the keys of a job's backup. It does not open the vault.
func CheckJob(ctx context.Context, outer *cli.App, j jobs.Job) error {
	a := outer.ForJob()
	a.CheckOnly = true
	if err := runForJob(ctx, a, j, false); !errors.Is(err, cli.ErrChecked) {
		return cli.InJobKeys(j, err)
	}
	return nil
}

func runForJob(ctx context.Context, a *cli.App, j jobs.Job, dryRun bool) error {
	var f backupflags.BackupFlags
	c := cli.StandIn(ctx, "backup")
	f.Add(a, c)
	if err := a.ReadJobKeys(c, j.Backup()); err != nil {
		return err
	}
	f.DryRun = dryRun
	if err := f.ReadStream(); err != nil {
		return err
	}
	return a.Advised(c, runBackup(ctx, a, c.Flags().Args(), f, &j))
}
