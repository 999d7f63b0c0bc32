package dbfolder

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/fan"
	"holdfast/internal/system/atomicfile"
)

const flushesAtOnce = 16

// account is the user and group that a folder is given to.
type account struct{ uid, gid int }

// complete flushes a folder, and only then gives it the file that makes it usable. With an owner, all becomes his.
func complete(root *os.Root, name string, content []byte, owner *account) error {
	const unfinished = "holdfast-unfinished"
	if err := root.WriteFile(unfinished, content, 0o600); err != nil {
		return err
	}
	var paths []string
	err := fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if path == lostAndFound {
			return fs.SkipDir
		}
		paths = append(paths, path)
		return err
	})
	if err != nil {
		return err
	}
	// The top comes last, so that the owner can change nothing below it meanwhile.
	if err := cmp.Or(fan.Map(paths[1:], flushesAtOnce, func(path string) error { return flush(root, path, owner) })...); err != nil {
		return err
	}
	if err := flush(root, ".", owner); err != nil {
		return err
	}
	if err := atomicfile.RenameIn(root, unfinished, name); err != nil {
		return err
	}
	return atomicfile.SyncDirIfAble(root.Name())
}

func flush(root *os.Root, path string, owner *account) error {
	if owner != nil {
		if err := root.Lchown(path, owner.uid, owner.gid); err != nil {
			return err
		}
	}
	info, err := root.Lstat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return atomicfile.SyncDirIfAble(filepath.Join(root.Name(), path))
	}
	f, err := root.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
