package backupcmd

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"holdfast/app/backup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/snapshot/archiver"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/local"
)

var errWouldLack = errors.New("the backup would be incomplete: the sources listed above cannot be read or have become empty")

// dryRun says what a backup would store, and ends with the warnings and the exit code that its sources would cause.
func dryRun(ctx context.Context, a *cli.App, req backup.Request) error {
	b := &req.Backup
	if a.Verbose > 0 && !a.IsResticJSON() {
		listPreview(a, b)
	} else {
		followFiles(a, b, true)
	}
	start := time.Now()
	s, err := openForDryRun(ctx, a)
	if err == nil {
		defer s.Close()
	}
	if a.JSON && b.CountChanges && !a.CheckOnly {
		defer compareDryRun(ctx, a, s, b, err)()
	} else if err != nil && !a.CheckOnly && (a.VaultRef() != "" || !errors.Is(err, local.ErrNoVault)) {
		a.Warn("without --dry-run the command would fail: %v", err)
	}
	previewLiveFiles(a, b.Archive.ReadFrom)
	home, _ := cli.Home() // a dry run needs none
	r, err := backup.DryRun(ctx, home, s, req)
	if err != nil {
		return err
	}
	stats := r.Snapshot.Stats
	a.ReportFunc(func() cli.Message {
		m := dryRunSummaryMessage{totals: totalsOf(stats, r.Notes, r.Snapshot.Changes)}
		m.DryRun, m.Start, m.End, m.Duration = true, cli.Time(start), cli.Time(time.Now()), time.Since(start).Seconds()
		m.Emptied, m.EmptiedBase64 = cli.PathsOf(r.Snapshot.Emptied)
		return m
	}, func() {
		a.Printf("would back up %s in %s, %s\n", prose.Plural(int(stats.Files), "file"), prose.Plural(int(stats.Dirs), "folder"), prose.FormatSize(stats.Bytes))
	})
	if unread := tellSources(a, r, "the snapshot would be empty"); unread == nil && len(r.Snapshot.Emptied) == 0 {
		return nil
	}
	return exit.WithHint(errWouldLack, exit.Unread, "make the sources readable, mount the disk or create the dump; add --allow-empty if a source is meant to be empty")
}

// previewLiveFiles has each live folder stand in for a snapshot that is not there yet. A job's dry run runs no hook that
// would make or mount it.
func previewLiveFiles(a *cli.App, readFrom map[string]string) {
	for _, live := range slices.Sorted(maps.Keys(readFrom)) {
		state := absence(readFrom[live])
		if state == "" {
			continue
		}
		if !a.CheckOnly {
			a.Say("%s %s now, so this dry run looks at %s itself", readFrom[live], state, live)
		}
		readFrom[live] = live
		if _, err := os.Stat(live); err != nil {
			delete(readFrom, live)
		}
	}
}

// absence says why a folder holds no snapshot; it is empty if the folder may hold one.
func absence(folder string) string {
	f, err := os.Open(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return "does not exist"
	} else if err != nil {
		return ""
	}
	defer f.Close()
	if _, err := f.Readdirnames(1); err == io.EOF {
		return "is empty"
	}
	return ""
}

// openForDryRun opens the vault without waiting for its members or for another writer.
func openForDryRun(ctx context.Context, a *cli.App) (*vault.Session, error) {
	o := a.Options()
	o.Reads = true
	s, err := a.OpenWith(ctx, o)
	if err == nil {
		a.WarnIfCannotAdd(s)
	}
	return s, err
}

// compareDryRun has a dry run count changes for restic's JSON. A dry run needs no vault, so a failure, also
// one to open it, costs only the counts. Done is for after the walk.
func compareDryRun(ctx context.Context, a *cli.App, s *vault.Session, b *backuprun.Backup, err error) (done func()) {
	warn := func(err error) {
		if err != nil {
			a.Warn("changes are not counted: the previous snapshot cannot be read: %v", err)
		}
	}
	var previous *archiver.Previous
	var closeTree func()
	if err == nil {
		st, failed := s.Replica.Sync(ctx)
		if err = failed; err == nil {
			a.WarnStanding(st)
			previous, closeTree, err = backuprun.OpenPrevious(ctx, s, *b)
		}
	}
	if err != nil {
		return func() { warn(err) }
	}
	b.Archive.Compare = previous
	return func() {
		warn(previous.Err())
		closeTree()
	}
}
