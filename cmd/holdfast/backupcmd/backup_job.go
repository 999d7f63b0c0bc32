package backupcmd

import (
	"context"
	"errors"

	"holdfast/app/backup"
	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/vault/jobs"
)

// ForJob makes a job's backup, or only shows what it would store. Stored may be nil.
func ForJob(ctx context.Context, outer *cli.App, j jobs.Job, dryRun bool, stored func(backup.Result)) error {
	a, f, err := readJob(outer, j)
	if err != nil {
		return err
	}
	f.Stored = stored
	if dryRun {
		f.DryRun, a.Verbose = true, outer.Verbose
	}
	return a.Advised(ctx, "backup", runBackup(ctx, a, f))
}

// CheckJob checks the keys of a job's backup. It does not open the vault.
func CheckJob(ctx context.Context, outer *cli.App, j jobs.Job) error {
	a, f, err := readJob(outer, j)
	if err != nil {
		return err
	}
	a.CheckOnly = true
	if err := runBackup(ctx, a, f); !errors.Is(err, cli.ErrChecked) {
		return err
	}
	return nil
}

// readJob returns the settings of a job's backup, and the app that makes it.
func readJob(outer *cli.App, j jobs.Job) (*cli.App, backupflags.Settings, error) {
	a, err := outer.ForJob(j)
	if err != nil {
		return nil, backupflags.Settings{}, err
	}
	f, err := backupflags.OfJob(a, j)
	return a, f, err
}
