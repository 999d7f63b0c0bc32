package vault

import (
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/object"
	"holdfast/vault/restore"
)

var (
	// ErrRestoreIncomplete says that a restore has run to its end, and that the target is not as the source
	// was: files have failed, were kept or have other names, metadata was refused, or Restore.Latest had a flaw.
	// If data is missing, the error is also object.ErrLost, object.ErrOutOfReach, or both.
	ErrRestoreIncomplete = errkind.New(errkind.Incomplete, "not everything was restored")
	// ErrDatabaseInUse says that a restore would change the files of a database that a program is using. Nothing was written.
	ErrDatabaseInUse = restore.ErrInUse
	// ErrNothingMatches says that Restore.Include has selected nothing.
	ErrNothingMatches = errkind.New(errkind.Invalid, "nothing matches the patterns, and nothing was restored")
)

// Restore says what to restore of a snapshot, where to, and how. Fields without a comment are those of
// restorer.Options.
type Restore struct {
	// Path is a folder or file in the snapshot; empty is all of it. A folder's content goes directly into Target.
	Path   string
	Target string
	// Include and Exclude are patterns of a snapshot.Matcher. They begin at Path.
	Include, Exclude []string
	Overwrite        restorer.Overwrite
	// Delete removes what the restored folders have and the snapshot has not. It spares what the backup
	// left out or could not read, what Exclude matches, and this machine's keys.
	Delete bool

	// OverwriteInUse also restores the files of a database that is in use. Without it, that is ErrDatabaseInUse.
	OverwriteInUse bool

	DryRun, Verify, NoVerify, NothingExcluded, Partial, NumericIDs, Sparse bool

	// Latest says that the snapshot was chosen as the newest one, and not by its ID.
	Latest   bool
	Progress func(snapshot.Event)
}

// Restored says what a restore did.
type Restored struct {
	restorer.Summary
	Fetched   int64    // bytes of shards that were read from the nodes
	Unmatched []string // patterns that matched nothing
	MayLack   bool     // the backup itself has missed files that may be wanted
}

// Restore writes a snapshot's files into a folder, with the guards of the command, and flushes them to the
// disk. The same call continues after an interruption. The result counts also with an error.
//
// Several calls may run at once, beside open views, while no other method of the session runs.
func (s *Session) Restore(ctx context.Context, snap catalog.Snapshot, r Restore) (out Restored, err error) {
	o, err := r.options()
	if err != nil {
		return out, fmt.Errorf("restore: %w", err)
	}
	run := restore.New(restore.FromCatalog(s.Catalog), restore.Config{Options: o, OverwriteInUse: r.OverwriteInUse, Tell: func(e restore.Event) {
		if end, ok := e.(restore.Ended); ok {
			out.Summary, out.Fetched = end.Summary, end.Fetched
		}
	}})
	at := path.Clean("/" + r.Path)
	err = run.Single(ctx, snap, at, r.Latest)
	end := run.Outcome()
	if !end.Decides(err) {
		return out, err
	}
	out.Unmatched, out.MayLack = slices.Concat(end.UnmatchedInclude, end.UnmatchedExclude), restorer.MayLack(snap.Info, at, o) || snap.Omits(at)
	if end.Verdict() == restore.HasFlaw {
		return out, fmt.Errorf("%w: %s", ErrRestoreIncomplete, s.Catalog.Examiner().Explain(ctx, snap, end.Flawed[0].Flaw))
	}
	return out, out.err(end)
}

func (r Restore) options() (o restorer.Options, err error) {
	if r.Target == "" {
		return o, fmt.Errorf("%w: no target", fs.ErrInvalid)
	}
	if r.Overwrite < restorer.IfOutdated || r.Overwrite > restorer.IfChanged {
		return o, fmt.Errorf("%w: unknown value %d of Overwrite", fs.ErrInvalid, r.Overwrite)
	}
	o = restorer.Options{
		Target: r.Target, Overwrite: r.Overwrite, Delete: r.Delete, DryRun: r.DryRun, Verify: r.Verify,
		Partial: r.Partial, NumericIDs: r.NumericIDs, Sparse: r.Sparse, Progress: r.Progress,
		NoVerify: r.NoVerify, NothingExcluded: r.NothingExcluded,
	}
	if o.Include, err = restore.Patterns(r.Include); err == nil {
		o.Exclude, err = restore.Patterns(r.Exclude)
	}
	return o, err
}

// err words the verdict on a restore of one snapshot.
func (r Restored) err(end restore.Outcome) error {
	switch end.Verdict() {
	case restore.Whole:
		return nil
	case restore.NothingMatches:
		return fmt.Errorf("%w: %q", ErrNothingMatches, end.UnmatchedInclude)
	case restore.AfterLoss:
		return afterLoss(end.Losses[0])
	case restore.Kept:
		return fmt.Errorf("%w: %d changed since the snapshot and were kept, such as %q; OverwriteIfChanged replaces them%s", ErrRestoreIncomplete, r.Kept, r.KeptPaths[0],
			prose.Mark(r.KeptSet, ", but a database's folder must be emptied first"))
	case restore.Renamed:
		return fmt.Errorf("%w: the target does not allow all names, such as %q", ErrRestoreIncomplete, r.Renames[0].Path)
	case restore.Unset:
		return fmt.Errorf("%w: %s of %q could not be set: %v", ErrRestoreIncomplete, r.Unset[0].What, r.Unset[0].Path, r.Unset[0].Err)
	default:
	}
	err := fmt.Errorf("%w: %d failed, such as %q: %v", ErrRestoreIncomplete, r.Failed, r.Failures[0].Path, r.Failures[0].Err)
	if end.Lost {
		err = alsoIs{err, object.ErrLost}
	}
	if end.OutOfReach {
		err = alsoIs{err, object.ErrOutOfReach}
	}
	return err
}

// afterLoss names both snapshots that the caller can choose.
func afterLoss(l catalog.Loss) error {
	before := "the last one before the loss is not in this vault"
	if l.Last.Open {
		before = fmt.Sprintf("name %.8s for the files before the loss", l.Last.ID())
	}
	return fmt.Errorf("%w: the latest snapshot was made after a sudden loss of data, so no existing file was replaced or deleted; %s, or name %.8s if it was intended",
		ErrRestoreIncomplete, before, l.Newest.ID())
}

// alsoIs is an error that matches one more, without its text.
type alsoIs struct {
	error
	kind error
}

func (e alsoIs) Unwrap() []error { return []error{e.error, e.kind} }
