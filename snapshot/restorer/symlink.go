package restorer

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"holdfast/snapshot"
	"holdfast/snapshot/filesys"
)

// This file holds how root restores a symbolic link. Package linkguard trusts a link by its owner, so no other user
// may get at one before it has its owner, nor put his own in the place of one that is about to get it.

// isExposedLink reports whether root restores a link in a folder that another user can write to.
func (r *restoring) isExposedLink(j *restoreJob) bool {
	return r.asRoot && j.node.Type == snapshot.Symlink && !isRootsAlone(j.dir.folder.Self())
}

// isRootsAlone reports whether only root can write to an opened file or folder.
func isRootsAlone(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	var n snapshot.Node
	filesys.FillSystem(&n, info)
	return n.UID == 0 && info.Mode()&0o022 == 0
}

// writeSymlink makes a link under a temporary name, complete with metadata. An exposed one is made in a private
// folder, and has that folder's name there.
func (r *restoring) writeSymlink(j *restoreJob, temp string) error {
	in := j.dir.folder
	if !r.isExposedLink(j) {
		return r.makeSymlink(j, in, temp)
	}
	name := r.tempName()
	if err := in.Root().Mkdir(name, 0o700); err != nil {
		return fmt.Errorf("make symbolic link: %w", onTarget(err))
	}
	defer removeTemp(in, name)
	private, err := openPrivate(in, name)
	if err != nil {
		return fmt.Errorf("make symbolic link: %w", onTarget(err))
	}
	defer private.Release()
	if err := r.makeSymlink(j, private, name); err != nil {
		return err
	}
	return onTarget(in.Root().Rename(name+"/"+name, temp))
}

func (r *restoring) makeSymlink(j *restoreJob, in *filesys.Folder, name string) error {
	if err := in.Root().Symlink(string(j.node.Target), name); err != nil {
		return fmt.Errorf("make symbolic link: %w", onTarget(err))
	}
	return r.setMetaOf(j, in, name)
}

// openPrivate opens a folder that root has just made for itself, and refuses one that a user has put in its place.
func openPrivate(f *filesys.Folder, name string) (*filesys.Folder, error) {
	info, err := f.Lstat(name)
	if err != nil {
		return nil, err
	}
	private, err := f.Sub(name, info)
	if err != nil || isRootsAlone(private.Self()) {
		return private, err
	}
	// Some shares and disks let root have nothing for itself. A new file shows whether this is one.
	probe, err := private.Root().OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		if isRootsAlone(probe) {
			err = filesys.ErrReplaced
		}
		err = errors.Join(err, probe.Close(), private.Root().Remove(name))
	}
	if err != nil {
		private.Release()
		return nil, err
	}
	return private, nil
}

// removeTemp removes what has a temporary name, which may be the private folder of a link. What stays is left
// to the next restore.
func removeTemp(f *filesys.Folder, name string) {
	if err := f.Root().Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		_ = f.Root().Remove(name + "/" + name)
		_ = f.Root().Remove(name)
	}
}
