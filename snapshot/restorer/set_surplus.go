package restorer

import (
	"context"
	"io/fs"
	"slices"
	"strings"

	"holdfast/internal/lazy"
	"holdfast/snapshot"
)

// This file holds the rule for the files of a set that the snapshot lacks. A branch or a log of an earlier state
// changes the meaning of the restored files, so it goes. The removal is that of Delete, with all that this spares.
//
// SPEC: In such a folder, the restore also removes the files that only earlier snapshots have.

// surveySurplus notes what a directory that was probed has beyond the snapshot.
func (d *place) surveySurplus(ctx context.Context) {
	r := d.run
	isShared := d.shared != nil // the files may be another source's
	isAway := !d.filled && r.scope.Given()[d.path()]
	if isShared || isAway || !d.mayLose() || !r.scope.Listed(d.path()) {
		return
	}
	s := surplus{at: d.at, rel: d.rel, was: d.was, disk: d.disk, set: d.set, names: d.surplusNames()}
	for _, name := range s.names {
		r.remove(ctx, extra{in: d.folder, disk: d.disk, name: name, rel: d.rel + "/" + name, set: d.set, surveys: true})
	}
	if len(s.names) > 0 {
		d.set.surplus = append(d.set.surplus, s)
	}
}

// goesFromSet reports whether something that Delete would remove from a set may go without it.
func (r *restoring) goesFromSet(ctx context.Context, x extra, info fs.FileInfo) bool {
	item := existingItem{in: x.in, name: x.name, path: r.base + x.rel, info: info, visited: x.set.visited, inSet: true}
	if gitObject().MatchString(strings.TrimPrefix(item.path, x.set.path)) {
		return false
	}
	isSaved := isIncomplete(info) || r.isEarlier(ctx, item)
	if isSaved && x.set.mayRemove {
		x.set.changes = true
		return true
	}
	hasContent := info.Mode().IsRegular() || info.Mode()&fs.ModeSymlink != 0 // an empty folder or a socket belongs to no state
	if hasContent {
		x.set.noteOther(x.rel)
	}
	return false
}

// gitObject matches the files that git names by their hash. They change no state of a repository until a reference names them.
// The pack that has taken their place may have been left out of the backup or the restore.
//
// SPEC: An object or shared index of git that the snapshot lacks stays, and holds nothing back.
var gitObject = lazy.Regexp(`^/objects/([0-9a-f]{2}/[0-9a-f]{38,62}|pack/pack-[0-9a-f]{40,64}\.[a-z]+)$|/sharedindex\.[0-9a-f]{40,64}$`)

func (s *restoredSet) noteOther(rel string) {
	if s.other == "" {
		s.other = rel
	}
}

// mayRemove reports whether the snapshot's lack of a file says that it was deleted. Delete would be refused otherwise.
func (r *restoring) mayRemove(ctx context.Context) bool {
	o := &r.options
	if o.KeepOlder || liesInAny(o.Target, o.Own) {
		return false
	}
	if o.of == nil {
		return true
	}
	return o.of.CheckDelete() == nil && CheckExclusions(*o.of, *o) == nil && o.of.CheckLayout(ctx, r.src, r.base) == nil
}

// hasFailedIn reports whether something in a set may have failed.
func (r *restoring) hasFailedIn(s *restoredSet) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	isInside := func(f snapshot.Failure) bool { return f.Path == s.path || strings.HasPrefix(f.Path, s.path+"/") }
	return r.sum.Failed > int64(len(r.sum.Failures)) || slices.ContainsFunc(r.sum.Failures, isInside)
}
