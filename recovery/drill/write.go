package drill

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/object"
	"holdfast/vault/restore"
)

// write restores paths of a snapshot into the scratch folder. Owners and attributes that this user
// cannot set do not fail the drill, nor do device files.
func (r *reading) write(ctx context.Context, v view, o restorer.Options, picked sample) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var unwritten error
	var written []string                                            // that may be databases
	o.Counters, o.Overwrite = &r.count.Counters, restorer.IfChanged // the scratch folder holds no work of a user
	o.Progress = func(e snapshot.Event) {
		if e.Action == snapshot.Failed && e.Type == snapshot.Dir { // its files may get no event of their own
			for _, f := range picked.below(e.Path) {
				r.retryLater(f.path)
			}
		}
		switch {
		case e.Action == snapshot.Done && e.Type == snapshot.File && mayBeDatabase(e.Size):
			written = append(written, e.Path)
		case e.Action != snapshot.Failed || ctx.Err() != nil:
		case ofVault(e.Err):
			r.fail(v.Snapshot, e.Path, e.Err)
		case e.Type == snapshot.File || e.Type == snapshot.Dir:
			unwritten = cmp.Or(unwritten, fmt.Errorf("write %q: %w", e.Path, e.Err))
			r.retryLater(e.Path)
			r.noteFailing(ledger.DrillScratch)
		default:
			r.catalog.Warn("not restored: %s %q: %v", e.Type, e.Path, e.Err)
		}
	}
	data := &sparingView{view: v, target: r.target, stop: stop}
	_, err := r.restore.Write(ctx, restore.Pass{Data: data, Snapshot: v.Snapshot, Path: "/", Options: o})
	if full := context.Cause(ctx); errors.Is(full, snapshot.ErrFull) {
		err = full
	}
	if err != nil && ofVault(err) {
		return err
	}
	if err = cmp.Or(err, unwritten); err != nil {
		return resultError{ledger.DrillScratch, fmt.Errorf("scratch folder: %w", err)}
	}
	for _, path := range written {
		r.checkWritten(ctx, v, o.Target, path)
	}
	return nil
}

// ofVault reports whether an error of a restore comes from what is stored, and not from the target.
func ofVault(err error) bool {
	is := func(target error) bool { return errors.Is(err, target) }
	if slices.ContainsFunc([]error{object.ErrUnreadable, object.ErrUnknownChunk, snapshot.ErrTree, snapshot.ErrContent}, is) {
		return true
	}
	ofTarget := errors.As(err, new(syscall.Errno)) || errors.As(err, new(*fs.PathError))
	return !ofTarget && !slices.ContainsFunc([]error{snapshot.ErrFull, snapshot.ErrInTheWay, context.Canceled}, is)
}
