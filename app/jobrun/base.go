package jobrun

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"

	"holdfast/app/backup"
	"holdfast/app/logship"
	"holdfast/gateway/logbucket"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
)

// This file holds what a run does for a job that keeps the log of a database.

// LogKey reads the key with which a job sends its log.
func LogKey(j jobs.Job) (logbucket.KeyFile, error) {
	if runtime.GOOS == "windows" {
		return logbucket.KeyFile{}, errors.New("the log of a database cannot be kept on Windows; remove the keys of log, and back up a dump")
	}
	key, err := logbucket.ReadKeyFile(j.Log.KeyFile)
	if err != nil {
		return key, fmt.Errorf("log.key-file: %w", err)
	}
	return key, nil
}

// CheckLog checks the files that the keys of a job's log name. It asks neither the server nor the gateway.
func CheckLog(j jobs.Job) error {
	if !j.HasLog() {
		return nil
	}
	if _, err := LogKey(j); err != nil {
		return err
	}
	if _, err := os.ReadDir(j.Log.Folder); err != nil {
		return fmt.Errorf("log.folder: %w", err)
	}
	return nil
}

// baseFlags make a product's dump record its place in the log.
func baseFlags(p dblog.Product) []string {
	switch p {
	case dblog.MySQL:
		return []string{"--source-data=2", "--set-gtid-purged=OFF"}
	case dblog.MariaDB:
		return []string{"--master-data=2"}
	}
	return nil
}

// backUp makes a job's snapshot. That of a job with a log becomes the log's base.
func (r Runner) backUp(ctx context.Context, j jobs.Job, ownVault bool) error {
	if !j.HasLog() {
		return r.Backup(ctx, j, nil)
	}
	if !ownVault {
		return r.backUpWithoutBase(ctx, j, errors.New("a base belongs in the vault of its log"))
	}
	asBase, pending, err := r.beginBase(ctx, j)
	if err != nil {
		return r.backUpWithoutBase(ctx, j, err)
	}
	var unnamed error
	err = r.Backup(ctx, asBase, func(stored backup.Result) {
		if len(stored.Notes.FailedDatabases()) == 0 { // a dump that has broken off is no base
			unnamed = pending.Done(ctx, stored.ID())
		}
	})
	if err == nil && unnamed != nil {
		return fmt.Errorf("the base is saved, but its log cannot name it: %w", unnamed)
	}
	return err
}

func (r Runner) beginBase(ctx context.Context, j jobs.Job) (jobs.Job, *logship.PendingBase, error) {
	key, err := LogKey(j)
	if err != nil {
		return j, nil, err
	}
	dir := r.Book.LogDir(j.Name)
	if err := linkguard.MkdirAll(dir, 0o700); err != nil {
		return j, nil, err
	}
	pending, err := logship.BeginBase(ctx, clientOf(j), dir)
	if err != nil {
		return j, nil, err
	}
	flags := baseFlags(pending.Server().Product)
	if len(flags) > 0 && !j.TakesBaseFlags() {
		return j, nil, fmt.Errorf("its command lacks the word %q, so the dump would not say where it stands in the log", jobs.BaseFlags)
	}
	return j.AsBase(dblog.Tag(key.Database()), flags), pending, nil
}

// backUpWithoutBase makes the ordinary dump, if the job's command is one. PostgreSQL's base is of no use without its log.
func (r Runner) backUpWithoutBase(ctx context.Context, j jobs.Job, why error) error {
	isDump := j.TakesBaseFlags() && ctx.Err() == nil
	if isDump {
		if err := r.Backup(ctx, j, nil); err != nil {
			return err
		}
	}
	switch {
	case errors.Is(why, logship.ErrStandby):
		r.say("job %s makes no base while its server is a standby", j.Name)
		return nil
	case isDump:
		return jobs.UnreadError{Err: fmt.Errorf("the dump is saved, but the database's log has no new base: %w", why)}
	}
	return fmt.Errorf("the database's log has no new base: %w", why)
}

// clientOf returns log.client as a command that runs in the job's folder, as its hooks do.
func clientOf(j jobs.Job) string { return "cd " + shell.Quote(j.Dir()) + " || exit\n" + j.Log.Client }
