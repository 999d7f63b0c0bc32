package holdfast

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"holdfast/internal/alarm/lossalarm"
	"holdfast/vault"
	"holdfast/vault/snapshot"
)

// BackupOptions are the flags of holdfast backup that have the same names.
type BackupOptions struct {
	Exclude       []string // patterns: *.tmp anywhere, /srv/tmp from the root, ./tmp in the current folder
	Tags          []string
	Host          string // by default this machine's name
	OneFileSystem bool
	AllowEmpty    bool // a folder that held files in the last snapshot may be empty now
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
}

// FileError says what went wrong with one file.
type FileError struct {
	Path string
	Err  error
}

// Backup stores files and folders as a snapshot. Options may be nil. After an interruption the same call continues
// from its last checkpoint. With [ErrIncomplete] or [ErrLowMargin] the snapshot is stored all the same.
//
// On Unix, a program loses its fcntl locks on a file when it closes any descriptor of it. So Backup does not close the
// files of a SQLite database that the program has open: they stay open until a later Backup finds them unused. On Linux
// the same holds for any file that is locked when it has been read. Locks on other files may end, so exclude those.
// Locks from flock are not affected. Backup reads a database like any other file: do not write to it meanwhile.
func (v *Vault) Backup(ctx context.Context, paths []string, o *BackupOptions) (Result, error) {
	o = cmp.Or(o, &BackupOptions{})
	if len(paths) == 0 {
		return Result{}, fmt.Errorf("%w: there is no path to back up", ErrInvalid)
	}
	exclude, err := snapshot.Excluding(o.Exclude, nil)
	if err != nil {
		return Result{}, explain(ctx, err)
	}
	stored, err := v.store(ctx, vault.Backup{
		Paths: paths, Host: o.Host, Tags: o.Tags, AllowEmpty: o.AllowEmpty,
		Archive: snapshot.ArchiveOptions{Exclude: exclude, OneFileSystem: o.OneFileSystem, KeepLocks: true},
	})
	if err != nil {
		return Result{}, err
	}
	return resultOf(stored), shortfall(stored)
}

func (v *Vault) store(ctx context.Context, b vault.Backup) (stored vault.Result, err error) {
	b.Program = "holdfast library"
	err = v.use(ctx, toWrite, func(ctx context.Context, s session) (err error) {
		if stored, err = s.Backup(ctx, b); err == nil {
			v.warnOfBackup(stored)
			lossalarm.WarnAfter(ctx, s.Session, stored, v.warnf)
		}
		return err
	})
	return stored, err
}

func resultOf(stored vault.Result) Result {
	stats := stored.Snapshot.Stats
	r := Result{Snapshot: ID{stored.Final.Link.CID}, Files: stats.Files, Bytes: stats.Bytes, Added: stats.Added, Unmatched: stored.Notes.Unmatched}
	for _, path := range stored.Notes.Mixed {
		r.Mixed = append(r.Mixed, string(path))
	}
	for _, u := range stored.Unread {
		r.Unread = append(r.Unread, FileError{string(u.Path), errors.New(u.Error)})
	}
	return r
}

// shortfall is the error for a snapshot that is stored, and still needs a person's attention.
func shortfall(stored vault.Result) error {
	switch stored.Outcome() {
	case vault.OutcomeUnread:
		return fmt.Errorf("stored, but %w: %d could not be read", ErrIncomplete, stored.Snapshot.Stats.Unread)
	case vault.OutcomeEmptied:
		return fmt.Errorf("stored, but %w: %q held files before and is empty now", ErrIncomplete, stored.Snapshot.Emptied[0])
	case vault.OutcomeThin:
		return ErrLowMargin
	}
	return nil
}
