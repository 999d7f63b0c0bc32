package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/backup"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/vault/backuprun"
)

// BackupOptions are the flags of holdfast backup that have the same names.
type BackupOptions struct {
	Exclude       []string // patterns: *.tmp anywhere, /srv/tmp from the root, ./tmp in the current folder
	Tags          []string
	Host          string // by default this machine's name
	OneFileSystem bool
	AllowEmpty    bool // a folder that held files in the last snapshot may be empty now
	// PlainSQLite is --sqlite=false: SQLite databases are read like any other file.
	PlainSQLite bool
	// WithoutDump are paths at or above databases that may be torn without an error.
	WithoutDump []string
}

// Result describes a snapshot that is stored.
type Result struct {
	Snapshot  ID
	Files     int64
	Bytes     int64       // of all files
	Added     int64       // those bytes that the vault did not have yet
	Unread    []FileError // the first of the files that could not be read
	Unmatched []string    // patterns that excluded nothing
	Mixed     []string    // the first of the folders that kept changing, and may mix earlier and later files
	Torn      []string    // databases that may be torn, and are neither dumped by a job nor in WithoutDump
	Keys      []string    // the folders with this machine's keys and the files of the vault's kit, which were left out
}

// FileError says what went wrong with one file.
type FileError struct {
	Path string
	Err  error
}

// Backup stores files and folders as a snapshot. Options may be nil. After an interruption the same call continues
// from its last checkpoint. With [ErrIncomplete] or [ErrLowMargin] the snapshot is stored all the same.
//
// It follows the rules of the command. It leaves out this machine's keys and the vault's kit, and stores a consistent copy
// of each SQLite database. A database that may be torn is an [ErrIncomplete].
//
// On Unix, a program loses its fcntl locks on a file when it closes any descriptor of it. So Backup does not close the
// files of a SQLite database that the program has open: they stay open until a later Backup finds them unused. On Linux
// the same holds for any file that is locked when it has been read. Locks on other files may end, so exclude those.
// Locks from flock are not affected. Only on Linux is there a copy of a database that the program has open.
func (v *Vault) Backup(ctx context.Context, paths []string, o *BackupOptions) (Result, error) {
	o = cmp.Or(o, &BackupOptions{})
	if len(paths) == 0 {
		return Result{}, fmt.Errorf("%w: there is no path to back up", ErrInvalid)
	}
	exclude, err := snapshot.Excluding(o.Exclude, nil)
	if err != nil {
		return Result{}, explain(ctx, err)
	}
	if slices.Contains(o.WithoutDump, "") {
		return Result{}, fmt.Errorf("%w: a path of WithoutDump is empty", ErrInvalid)
	}
	req := backup.Request{
		Backup: backuprun.Backup{
			Paths: paths, Host: o.Host, Tags: o.Tags, AllowEmpty: o.AllowEmpty,
			Archive: archiver.Options{Exclude: exclude, OneFileSystem: o.OneFileSystem, KeepLocks: true},
		},
		PlainSQLite: o.PlainSQLite, WithoutDump: o.WithoutDump,
	}
	var stored backuprun.Result
	err = v.use(ctx, toWrite, func(ctx context.Context, s session) (err error) {
		stored, err = v.run(ctx, s, req)
		return err
	})
	if err != nil {
		return Result{}, err
	}
	return resultOf(stored), shortfall(stored)
}

func (v *Vault) run(ctx context.Context, s session, req backup.Request) (backuprun.Result, error) {
	req.Program, req.Events = "holdfast library", v.warnOfEvent
	stored, err := backup.Run(ctx, s.Session, req)
	if err == nil {
		v.warnOfBackup(stored)
	}
	return stored.Result, err
}

func resultOf(stored backuprun.Result) Result {
	stats := stored.Snapshot.Stats
	r := Result{Snapshot: ID{stored.Final.Link.CID}, Files: stats.Files, Bytes: stats.Bytes, Added: stats.Added, Unmatched: stored.Notes.Unmatched}
	r.Keys = stored.Notes.Keys
	for _, db := range stored.Notes.FailedDatabases() {
		r.Torn = append(r.Torn, db.Path)
	}
	for _, path := range stored.Notes.Mixed {
		r.Mixed = append(r.Mixed, string(path))
	}
	for _, u := range stored.Unread {
		r.Unread = append(r.Unread, FileError{string(u.Path), errors.New(u.Error)})
	}
	return r
}

// shortfall is the error for a snapshot that is stored, and still needs a person's attention.
func shortfall(stored backuprun.Result) error {
	switch stored.Outcome() {
	case backuprun.OutcomeUnread:
		return fmt.Errorf("stored, but %w: %d could not be read", ErrIncomplete, stored.Snapshot.Stats.Unread)
	case backuprun.OutcomeEmptied:
		return fmt.Errorf("stored, but %w: %q held files before and is empty now", ErrIncomplete, stored.Snapshot.Emptied[0])
	case backuprun.OutcomeTorn:
		return fmt.Errorf("stored, but %w: the database %q may be torn", ErrIncomplete, stored.Notes.FailedDatabases()[0].Path)
	case backuprun.OutcomeThin:
		return ErrLowMargin
	}
	return nil
}
