package restorer

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/system/linkguard"
	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
	"holdfast/snapshot/filetarget"
	"holdfast/store/backupdir"
)

// targetInfo describes the target if it was there before.
func (r *Restorer) targetInfo() fs.FileInfo {
	info, err := os.Stat(r.Options.Target)
	if err != nil {
		return nil
	}
	return info
}

// openTarget opens the folder, or returns nil in a dry run if it is not there.
func (r *Restorer) openTarget() (*filesys.Folder, error) {
	if err := filetarget.CheckFolder(r.Options.Target); err != nil {
		return nil, err
	}
	if !r.Options.DryRun {
		if err := linkguard.MkdirAll(r.Options.Target, 0o700); err != nil {
			return nil, err
		}
	}
	f, err := openToWrite(r.Options.Target)
	if r.Options.DryRun && os.IsNotExist(err) {
		return nil, nil
	}
	if err == nil && r.Options.NoLink && !isAtPath(f) {
		f.Release()
		return nil, fmt.Errorf("%q: %w", f.Path(), snapshot.ErrTargetLink)
	}
	return f, err
}

// openToWrite is OpenFolder under the rule for the links that root follows. Below that folder a restore follows none.
func openToWrite(path string) (*filesys.Folder, error) {
	root, err := linkguard.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return filesys.NewFolder(root, path)
}

// isAtPath reports whether the open folder is what has its name, and not what that leads to.
func isAtPath(f *filesys.Folder) bool {
	opened, err := f.Self().Stat()
	if err != nil {
		return false
	}
	named, err := os.Lstat(f.Path())
	return err == nil && named.IsDir() && os.SameFile(opened, named)
}

// begin makes the target the first place. It gets the metadata of the folder that is
// restored if it is made for that, or if it is that folder itself, where it was backed up.
func (r *restoring) begin(target *filesys.Folder, found fs.FileInfo, n *snapshot.Node) error {
	top := &place{run: r, folder: target, made: true, found: found != nil, was: found, before: &listing{}}
	top.pending.Store(1)
	r.top, r.wanted, top.shared = top, n, r.sharedIn(r.base)
	top.way = n.Type != snapshot.Dir || !r.options.Include.Empty() || r.way.OnTheWay(r.base)
	if found != nil && backupdir.IsInside(r.options.Target) {
		top.backups.kind = backupdir.Inside
	}
	isOriginal := !top.way && top.backups.kind == 0 && r.inPlace()
	top.unfinished = isNamedFolder(n) && isUnfinishedFolder(found, n)
	takesMeta := found == nil || top.unfinished || isOriginal
	if isNamedFolder(n) && takesMeta {
		top.node = *n
	}
	if target == nil {
		return nil
	}
	info, err := target.Self().Stat()
	if err != nil {
		return onTarget(err)
	}
	top.disk = r.diskOf(nil, target, info)
	r.runtime = r.runtimeIn(target)
	r.alone = !r.options.DryRun && lockAlone(target.Self())
	switch {
	case found != nil:
		if err = top.list(); err != nil {
			return err
		}
		isReset := isOriginal && r.options.reopens() && !top.keepsMeta()
		getsAll := top.unfinished || isReset
		if isNamedFolder(n) && !getsAll && top.before.isEmpty() {
			top.beginEmpty(n)
		}
		mirrors := n.Type == snapshot.Dir && r.options.Delete
		if isOriginal || mirrors {
			top.widenTarget()
		}
		if top.node.Type == snapshot.Dir {
			top.prepare()
		}
	case top.node.Type == snapshot.Dir && top.early(target, "."):
		top.node = snapshot.Node{}
	}
	return nil
}

// isNamedFolder reports whether a node is a directory with metadata, which the root of a snapshot lacks.
func isNamedFolder(n *snapshot.Node) bool { return n.Type == snapshot.Dir && len(n.Name) > 0 }

// beginEmpty deals with a target that was there, and is empty.
func (d *place) beginEmpty(n *snapshot.Node) {
	if d.was.Mode()&fs.ModeSticky != 0 { // it is meant for all users, as /tmp is
		d.node = snapshot.Node{}
		return
	}
	d.closeEmptyTarget(n)
}

// widenTarget makes a read-only target writable for its owner until finishTop, as merge does for the folders in it.
func (d *place) widenTarget() {
	if r := d.run; !r.options.DryRun && r.ownsWithout(d.was, ownerRights) {
		d.opened = d.folder.Root().Chmod(".", d.was.Mode()|ownerRights) == nil // otherwise the files fail, and are listed
	}
}

// inPlace reports whether the target is the very folder that was backed up.
func (r *restoring) inPlace() bool { return slices.Contains(r.targetPaths(), r.base) }

// isOrigin reports whether a node is restored where it was backed up, also through a link or a bind mount. A file there
// that equals an earlier snapshot's was put back on purpose.
//
// SPEC: On the machine and at the path where a snapshot was made, whatever differs is later work.
func (r *restoring) isOrigin(n *snapshot.Node) bool {
	if !r.options.MadeHere || r.nameOf(n) != string(n.Name) {
		return false
	}
	return r.inPlace() || slices.ContainsFunc(existing([]string{r.options.Target}), func(target fs.FileInfo) bool {
		source, err := os.Stat(r.base + "/")
		return err == nil && os.SameFile(source, target)
	})
}

// onDisk returns the place in the target of a path in the snapshot.
func (r *restoring) onDisk(path string) string {
	rel := strings.TrimPrefix(path, r.base)
	if r.options.as != "" { // the file's journals have its new name too
		rel = r.options.as + strings.TrimPrefix(rel, "/"+string(r.wanted.Name))
	}
	return filepath.Join(r.options.Target, rel)
}

// withPlaces gives Event.At to the events of a dry run, and to deletions.
//
// SPEC: A dry run names the target's paths.
func (r *restoring) withPlaces(tell func(snapshot.Event)) func(snapshot.Event) {
	if tell == nil {
		return nil
	}
	return func(e snapshot.Event) {
		if r.options.DryRun || e.Action == snapshot.Deleted {
			e.At = r.onDisk(e.Path)
		}
		tell(e)
	}
}

// targetPaths returns where the target would be in a snapshot of this machine.
func (r *restoring) targetPaths() []string { return pathsInSnapshot(r.options.Target) }

// pathsInSnapshot returns where a path would be in a snapshot of this machine: as it was named, and without the links
// in as much of it as exists.
func pathsInSnapshot(path string) []string {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil
	}
	out, nearest := []string{snapshot.SourcePath(abs)}, nearestExisting(abs)
	if real, err := filepath.EvalSymlinks(nearest); err == nil {
		out = append(out, snapshot.SourcePath(filepath.Join(real, abs[len(nearest):])))
	}
	return out
}
