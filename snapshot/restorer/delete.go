package restorer

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/store/backupdir"
)

// ReportPrefix begins the name of a report while it is written. Delete spares it in every folder.
const ReportPrefix = tempPrefix + "report-"

// surplus is what a folder of the target had and the snapshot has not.
type surplus struct {
	at, rel string // the folder: its path in the target, and in the snapshot below the target's
	was     fs.FileInfo
	disk    *disk
	names   []string
	set     *restoredSet // from which only earlier files go; nil with Delete
}

// prune notes what was in a restored folder and is not in the snapshot. Folders
// that the backup did not list lose nothing, nor does one whose content the backup could not
// read, or that is empty in the snapshot while it was to be backed up: a disk that was not
// mounted. Links are removed, never followed, and mounted file systems stay as they are.
func (r *restoring) prune(d *place) {
	if !r.options.Delete || !d.mayLose() {
		return
	}
	s := surplus{at: d.at, rel: d.rel, was: d.was, disk: d.disk, names: d.surplusNames()}
	switch {
	case len(s.names) == 0 || !r.scope.Listed(d.path()):
	case !d.filled && (d.parent == nil || r.scope.Given()[d.path()]):
		r.spared++
		r.fail(d.path(), snapshot.Dir, snapshot.ErrEmptySource)
	default:
		r.surplus = append(r.surplus, s)
	}
}

// mayLose reports whether anything may be removed from the directory.
func (d *place) mayLose() bool {
	return d.found && !d.way && !d.mounted && d.folder != nil && !d.run.unread[d.path()]
}

// surplusNames returns the entries of the directory that no node has claimed, and that are not spared by their names.
func (d *place) surplusNames() (names []string) {
	for i, name := range d.before.names {
		switch {
		case !d.before.unclaimed(i) || strings.HasPrefix(name, tempPrefix) || !d.run.deletable(d.rel+"/"+name):
		case d.owns(name) || backupdir.IsOfNode(d.folder.Path(), name):
			d.run.spareBackups(d.rel)
		default:
			names = append(names, name)
		}
	}
	return names
}

// deletable reports whether the restore selects a path, and the backup would have stored it had
// it existed.
func (r *restoring) deletable(rel string) bool {
	path, asked := r.base+rel, r.options.asked
	return r.selects(rel) && !r.excludedInFull(rel) && r.scope.Covers(path) && !r.unread[path] && (asked == nil || asked.Covers(path))
}

// removeSurplus ends a restore: what was there goes when all that was to be restored is on the disk, and stays if
// anything is missing. For a set, only its own files count. A dry run tells of it in every case.
func (r *restoring) removeSurplus(ctx context.Context, hasEnded bool) {
	r.mu.Lock()
	hasFailed := r.sum.Failed != r.spared
	r.mu.Unlock()
	for _, s := range r.surplus {
		if s.set != nil {
			hasFailed = r.hasFailedIn(s.set)
		}
		whole := hasEnded && !hasFailed
		if !whole && !r.options.DryRun {
			r.sum.Undeleted += int64(len(s.names))
			continue
		}
		err := r.within(r.top.folder, s.at, func(in *filesys.Folder) error { return r.removeIn(ctx, in, s) })
		if err != nil {
			r.fail(r.base+s.rel, snapshot.Dir, fmt.Errorf("delete: %w", onTarget(err)))
		}
	}
}

// removeIn removes it from one folder, which keeps its time.
func (r *restoring) removeIn(ctx context.Context, in *filesys.Folder, s surplus) error {
	now, err := in.Self().Stat()
	if err != nil {
		return err
	}
	if !os.SameFile(now, s.was) {
		return filesys.ErrReplaced
	}
	if !r.options.DryRun {
		defer (&place{run: r, was: now}).giveBack(in, ".")
	}
	for _, name := range s.names {
		r.remove(ctx, extra{in: in, disk: s.disk, name: name, rel: s.rel + "/" + name, set: s.set})
	}
	return nil
}

// deletesAround reports whether the target is a folder above the one that is restored, and Delete
// would remove all that lies beside that: PATH was taken for what appears in the target.
func (r *restoring) deletesAround(found bool, n *snapshot.Node) bool {
	if !r.options.Delete || !found || n.Type != snapshot.Dir || !r.options.Include.Empty() || r.scope.OnTheWay(r.base) {
		return false
	}
	return slices.ContainsFunc(r.targetPaths(), func(at string) bool { return strings.HasPrefix(r.base, at+"/") })
}

// extra is something in the target that the snapshot does not have.
type extra struct {
	in   *filesys.Folder
	disk *disk
	name string
	rel  string

	set     *restoredSet // from which only earlier files go; nil with Delete
	surveys bool         // the set or the way only notes what would go, and what would stay
	way     *wayOfFile   // in which it lies; nil otherwise
}

// child returns an entry of x, which is the open folder f.
func (x extra) child(f *filesys.Folder, name string) extra {
	x.in, x.name, x.rel = f, name, x.rel+"/"+name
	return x
}

// remove reports whether the thing is gone, or would be.
func (r *restoring) remove(ctx context.Context, x extra) bool {
	path := r.base + x.rel
	if !r.deletable(x.rel) || strings.HasPrefix(x.name, ReportPrefix) || ctx.Err() != nil {
		return false
	}
	if r.sparesJournal(x) {
		return false
	}
	info, err := x.in.Lstat(x.name)
	if filesys.IsGone(err) {
		return true // another program has removed it
	}
	if err != nil {
		r.failToRemove(x, snapshot.File, err)
		return false
	}
	if r.scope.WouldIgnore(path, info.IsDir()) {
		return false
	}
	t, _ := snapshot.TypeOf(info.Mode())
	if info.IsDir() {
		var empty bool
		if empty, err = r.empty(ctx, x, info); err == nil && !empty {
			return false
		}
	}
	if err == nil && x.set != nil && !r.goesFromSet(ctx, x, info) {
		return false
	}
	if err == nil && x.way != nil {
		return r.goesFromWay(ctx, x, info)
	}
	if err == nil && !r.options.DryRun && !x.surveys {
		err = x.in.Root().Remove(x.name)
	}
	if err != nil {
		r.failToRemove(x, t, err)
		return false
	}
	if !x.surveys {
		r.deleted(path, info)
	}
	return true
}

// deleted counts what is gone, or would be.
func (r *restoring) deleted(path string, info fs.FileInfo) {
	r.mu.Lock()
	r.sum.Deleted++
	r.mu.Unlock()
	t, _ := snapshot.TypeOf(info.Mode())
	r.report.Tell(snapshot.Event{Path: path, Type: t, Action: snapshot.Deleted, Size: info.Size()})
}

func (r *restoring) failToRemove(x extra, t snapshot.Type, err error) {
	switch {
	case !x.surveys:
		r.fail(r.base+x.rel, t, fmt.Errorf("delete: %w", onTarget(err)))
	case x.set != nil: // it may hold anything
		x.set.noteOther(x.rel)
	}
}

// empty removes what is in a directory, which keeps its mode. A dry run changes no mode, so it takes a folder that it
// cannot look into for one item.
func (r *restoring) empty(ctx context.Context, x extra, info fs.FileInfo) (all bool, err error) {
	if id := filesys.FillSystem(new(snapshot.Node), info); id.Known() && id.Dev() != x.disk.id.Dev() || x.in.MountedAt(x.name, false) {
		return false, nil
	}
	if r.isOwn(info) {
		r.keepOwn(r.base + x.rel)
		return false, nil
	}
	if r.options.DryRun && !x.surveys && x.set == nil && r.ownsWithout(info, listRights) && r.mayWiden(x.in, x.name, info) {
		return true, nil
	}
	defer narrowAfter(r.widen(x.in, x.name, info), &err)
	f, err := x.in.Sub(x.name, info)
	if err != nil {
		return false, err
	}
	defer f.Release()
	if isMarked(r.scope, f) {
		return false, nil
	}
	names, err := f.Names()
	all, held := true, backupdir.OfListed(f.Path(), names)
	for _, name := range names {
		if held.Owns(name) || backupdir.IsOfNode(f.Path(), name) {
			r.spareBackups(x.rel)
			all = false
		} else if !r.remove(ctx, x.child(f, name)) {
			all = false
		}
	}
	return all, err
}
