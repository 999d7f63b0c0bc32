package holdfast

import (
	"cmp"
	"context"

	"holdfast/internal/errkind"
	"holdfast/internal/typed"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
)

// Overwrite says what a restore does with a file that is in the target already.
type Overwrite int

// The default, and the values of --overwrite. With any of the latter, what exists also gets the snapshot's
// permissions where they are wider.
const (
	// OverwriteIfOutdated replaces a file only if an earlier snapshot has its very content at that path. In the folder of a
	// database or repository, it also removes such files if the snapshot lacks them. Where the snapshot was made, it does neither.
	// Any other that differs is kept, and the restore fails with ErrIncomplete. With Delete, it is OverwriteIfChanged.
	OverwriteIfOutdated = Overwrite(restorer.IfOutdated)

	OverwriteIfChanged = Overwrite(restorer.IfChanged) // if it differs from the snapshot's
	OverwriteAlways    = Overwrite(restorer.Always)
	OverwriteNever     = Overwrite(restorer.Never)
	OverwriteIfNewer   = Overwrite(restorer.IfNewer) // only if the snapshot's is newer
)

// RestoreOptions are the flags of holdfast restore that have the same names.
type RestoreOptions struct {
	// Path is a folder or file in the snapshot. A folder's content goes directly into the target.
	// By default the whole snapshot is restored, with full paths.
	Path             string
	Include, Exclude []string // patterns; they begin at Path
	Overwrite        Overwrite
	// Delete removes the files of restored folders that the snapshot lacks. It spares what the backup has
	// excluded or could not read, what Exclude matches, and this machine's keys.
	Delete bool
	// NothingExcluded says that the backup had no exclusions. If the snapshot does not record them, as one from
	// restic, Delete needs this or Exclude.
	NothingExcluded bool
	// NoVerify takes a file for unchanged if it has the snapshot's size and time, as --verify=false does.
	NoVerify bool
	DryRun   bool
	Sparse   bool // make holes of long runs of zeros
	// OverwriteInUse also restores the files of a database that a program is using, which can corrupt it. Without it,
	// such a restore writes nothing and fails with ErrBusy.
	OverwriteInUse bool
}

// Report says what a restore has done.
type Report struct {
	Snapshot  ID
	Files     int64       // restored
	Bytes     int64       // written
	Reused    int64       // of Bytes, what was taken from the files that were replaced
	Fetched   int64       // bytes that were read from the nodes, compressed and encrypted
	Skipped   int64       // files that were there already
	Kept      int64       // of Skipped, those that differ from the snapshot's
	KeptPaths []string    // the first of these, on the disk
	Deleted   int64       // by RestoreOptions.Delete
	Failed    int64       // files that are missing or not whole
	Failures  []FileError // the first of these
	Unmatched []string    // patterns that matched nothing
	MayLack   bool        // the backup itself had left out or missed files that may be wanted
}

// Restore writes a snapshot into the folder target, and nothing outside of it. Options may be nil.
// For a single file, target can also be a file to replace, or a new path with the same name or extension.
// The report is valid also with an error. After an interruption the same call continues.
//
// If Latest follows a sudden loss that touches what is restored, no existing file is replaced or deleted, whatever the
// options. The error is then ErrIncomplete, and names the IDs of the snapshots before and after the loss.
// A torn database or a missing disk gives that error too, and only its own folder stays as it is.
func (v *Vault) Restore(ctx context.Context, ref, target string, o *RestoreOptions) (report Report, err error) {
	o = cmp.Or(o, &RestoreOptions{})
	err = v.use(ctx, toRead, func(ctx context.Context, s session) error {
		snap, err := resolve(ctx, s, ref, o.Path)
		if err != nil {
			return err
		}
		done, err := s.Restore(ctx, snap, vault.Restore{
			Path: o.Path, Target: target, Include: o.Include, Exclude: o.Exclude, Overwrite: restorer.Overwrite(o.Overwrite),
			Delete: o.Delete, DryRun: o.DryRun, Sparse: o.Sparse, OverwriteInUse: o.OverwriteInUse, Latest: typed.Ref(ref) == Latest,
			NoVerify: o.NoVerify, NothingExcluded: o.NothingExcluded,
		})
		v.warnOfRestore(done)
		report = reportOf(ID{snap.Link.CID}, done)
		return snap.Absence(err)
	})
	return report, err
}

func reportOf(id ID, done vault.Restored) Report {
	r := Report{
		Snapshot: id, Files: done.Files, Bytes: done.Bytes, Skipped: done.Skipped, Deleted: done.Deleted, Failed: done.Failed,
		Reused: done.Reused, Fetched: done.Fetched, Unmatched: done.Unmatched, MayLack: done.MayLack, Kept: done.Kept, KeptPaths: done.KeptPaths,
	}
	for _, f := range done.Failures {
		r.Failures = append(r.Failures, FileError{f.Path, errkind.Mark(f.Err)})
	}
	return r
}
