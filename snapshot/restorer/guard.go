package restorer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"holdfast/internal/errkind"
	"holdfast/seal"
	"holdfast/snapshot"
)

// This file holds the rule of what a Restorer must know before it deletes. A tree alone does not
// tell what its backup left out.

// ErrDeleteUnsafe says that Options.Delete could remove files that the backup never set out to
// store, or this machine's keys. Nothing was written.
var ErrDeleteUnsafe = errkind.New(errkind.Invalid, "deleting is not safe")

var (
	errNoSnapshot = errors.New("it is not known what the tree's backup left out; pass the options through restorer.Limit")
	errOwnTarget  = errors.New("the target is a folder that holds this machine's holdfast keys or state, or lies in one")
)

// vaultSource is a Source that reads a vault.
type vaultSource interface {
	// SnapshotsOf returns the snapshots that are known to have a root.
	SnapshotsOf(root seal.ChunkID) []snapshot.Snapshot
}

// deviceSource is a Source that reads through a profile on this machine.
type deviceSource interface {
	// OwnFolders returns folders for Options.Own.
	OwnFolders() []string
}

// guarded returns the options, completed by what the source knows, or ErrDeleteUnsafe.
func (r *Restorer) guarded(ctx context.Context, root seal.ChunkID, subpath string) (o Options, err error) {
	o = r.Options
	if src, ok := r.Source.(deviceSource); ok {
		o.Own = slices.Concat(o.Own, src.OwnFolders())
	}
	if !o.Delete {
		return o, nil
	}
	if src, ok := r.Source.(vaultSource); ok && o.of == nil {
		o, err = limitByAll(src.SnapshotsOf(root), o)
	}
	if err == nil && o.of != nil {
		if err = o.of.CheckDelete(); err == nil {
			err = o.of.CheckLayout(ctx, r.Source, subpath)
		}
	}
	if err == nil && liesInAny(o.Target, o.Own) {
		err = errOwnTarget
	}
	if err != nil {
		return o, fmt.Errorf("%w: %w", ErrDeleteUnsafe, err)
	}
	return o, nil
}

// limitByAll is Limit for a root that any of some snapshots may stand for. They must agree. What the
// options spare themselves stays spared.
func limitByAll(all []snapshot.Snapshot, o Options) (Options, error) {
	if len(all) == 0 && len(o.Paths) > 0 {
		return o, nil // the caller has described the backup
	}
	if len(all) == 0 || slices.ContainsFunc(all[1:], func(s snapshot.Snapshot) bool { return !leavesOutAs(s, all[0]) }) {
		return o, errNoSnapshot
	}
	limited, asked := Limit(all[0], o), snapshot.NewScope(o.Paths, o.Omitted)
	limited.Unread, limited.asked = append(limited.Unread, o.Unread...), &asked
	return limited, nil
}

// leavesOutAs reports whether Delete treats two snapshots alike.
func leavesOutAs(s snapshot.Snapshot, other snapshot.Snapshot) bool {
	a, b := Limit(s, Options{}), Limit(other, Options{})
	a.of, b.of = nil, nil
	return reflect.DeepEqual(a, b) && s.MayBeRelative() == other.MayBeRelative() && (s.CheckDelete() == nil) == (other.CheckDelete() == nil)
}

// liesInAny reports whether an existing folder is one of some others, or inside one.
func liesInAny(dir string, folders []string) bool {
	own := existing(folders)
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	for last := ""; err == nil && dir != last; last, dir = dir, filepath.Dir(dir) {
		if info, err := os.Stat(dir); err == nil && isOneOf(own, info) {
			return true
		}
	}
	return false
}
