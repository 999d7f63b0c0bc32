package restorer

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/snapshot"
	"holdfast/store/backupdir"
)

// This file holds the rule for folders of backups in the target. A restore that was interrupted leaves such a folder
// too, and must be able to finish it. That one differs from a folder in use in that it has nothing but what the
// snapshot has. So a restore adds to holdfast's entries only in that case, and needs no record of earlier runs.
//
// SPEC: A restore never deletes or replaces holdfast's own entries in a folder that holds backups.

// ErrHoldsBackups says that something was not restored, because that would change a store, a node's volume,
// an off-site copy or a friend's space.
var ErrHoldsBackups = errors.New("restoring it would change the backups that are stored there")

// heldBackups is what the walk knows of the backups in one directory of the target.
type heldBackups struct {
	kind     backupdir.Kind
	compared bool
	difference
}

// owns reports whether a name in the directory is one of holdfast's own entries.
func (d *place) owns(name string) bool {
	if d.backups.kind == 0 {
		return false
	}
	if d.backups.kind != backupdir.Inside && d.disk.folds() {
		name = foldName(name)
	}
	return d.backups.kind.Owns(name)
}

// admits reports whether a node may be restored in the directory. If not, it has reported the node.
func (d *place) admits(ctx context.Context, n *snapshot.Node) bool {
	r, held, name := d.run, &d.backups, string(n.Name)
	if !d.owns(name) {
		return true
	}
	if !held.compared {
		held.compared, held.difference = true, d.compareOwn(ctx)
	}
	if !held.foreign {
		return true
	}
	r.spareBackups(d.rel)
	switch path := d.path() + "/" + name; {
	case ctx.Err() != nil:
	case held.unread || held.lacking[name]:
		r.spared++
		r.fail(path, n.Type, ErrHoldsBackups)
	default:
		r.same(path, n)
	}
	return false
}

// judgeHeld decides about one of holdfast's own files that is complete in the target. It stays, whatever the options.
func (r *restoring) judgeHeld(ctx context.Context, j *restoreJob, info fs.FileInfo) (verdict, error) {
	found, err := r.compare(ctx, j, info)
	if found == toSpare {
		return 0, ErrHoldsBackups
	}
	return found, err
}

// spareBackups names a folder in which the rule has kept the restore from something.
func (r *restoring) spareBackups(rel string) {
	path := filepath.Join(r.options.Target, rel)
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.sum.Backups) < snapshot.MaxFailures && !slices.Contains(r.sum.Backups, path) {
		r.sum.Backups = append(r.sum.Backups, path)
	}
}
