package atomicfile

import (
	"io/fs"
	"path/filepath"

	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/owner"
)

// MkdirAll is os.MkdirAll that returns when the folder will survive a crash. It costs a flush for each
// part of the path, so it is for rare writes, such as that of a key.
func MkdirAll(path string, perm fs.FileMode) error {
	if err := linkguard.MkdirAll(path, perm); err != nil {
		return err
	}
	return SyncAbove(path)
}

// MkdirOwned is MkdirAll for the folders of a service, as WriteOwned is.
func MkdirOwned(path string, perm fs.FileMode) error {
	if err := owner.MkdirAll(path, perm); err != nil {
		return err
	}
	return SyncAbove(path)
}

// SyncAbove flushes all folders that lead to a path. Any of them may be new: a lock, a cache or the user
// may just have made it. It passes over folders that this user may not read, or that cannot be flushed.
func SyncAbove(path string) error {
	dir, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	for dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		err := SyncDir(dir)
		if fault := diskfault.Of(err); fault == diskfault.Failing || fault.LacksRoom() {
			return err
		}
	}
	return nil
}

// SyncDirIfAble is SyncDir that passes over a file system which has no way to flush a folder.
func SyncDirIfAble(path string) error { return UnlessUnable(SyncDir(path)) }
