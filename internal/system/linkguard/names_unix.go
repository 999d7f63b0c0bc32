//go:build unix

package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// inFolder calls do with the folder of a path, and its last name.
func inFolder(path string, do func(dir int, name string) error) error {
	dir, name := split(path)
	if name == "/" {
		dir, name = name, "."
	}
	at, _, err := newWalk().folder(workingFolder, dir, false)
	if err != nil {
		return err
	}
	defer at.close()
	return uninterrupted(func() error { return do(at.fd, name) })
}

func onName(op, path string, do func(dir int, name string) error) error {
	if err := inFolder(path, do); err != nil {
		return &fs.PathError{Op: op, Path: path, Err: err}
	}
	return nil
}

func onTwoNames(op, from, to string, do func(fromDir int, from string, toDir int, to string) error) error {
	err := inFolder(from, func(fromDir int, from string) error {
		return inFolder(to, func(toDir int, to string) error { return do(fromDir, from, toDir, to) })
	})
	if err != nil {
		return &os.LinkError{Op: op, Old: from, New: to, Err: err}
	}
	return nil
}

func mkdir(path string, perm fs.FileMode) error {
	return onName("mkdir", path, func(dir int, name string) error { return unix.Mkdirat(dir, name, modeBits(perm)) })
}

func remove(path string) error {
	return onName("remove", path, func(dir int, name string) error {
		asFile := unix.Unlinkat(dir, name, 0)
		if asFile == nil {
			return nil
		}
		if asFolder := unix.Unlinkat(dir, name, unix.AT_REMOVEDIR); !errors.Is(asFolder, unix.ENOTDIR) {
			return asFolder
		}
		return asFile
	})
}

// rename replaces no folder, not even an empty one, as os.Rename does not. It may change the case of a folder's name.
func rename(from, to string) error {
	return onTwoNames("rename", from, to, func(fromDir int, fromName string, toDir int, toName string) error {
		there, missing := statAt(toDir, toName, unix.AT_SYMLINK_NOFOLLOW)
		if missing == nil && there.Mode&unix.S_IFMT == unix.S_IFDIR {
			moved, err := statAt(fromDir, fromName, unix.AT_SYMLINK_NOFOLLOW)
			if err != nil {
				return err
			}
			if from == to || moved.Dev != there.Dev || moved.Ino != there.Ino {
				return unix.EEXIST
			}
		}
		return unix.Renameat(fromDir, fromName, toDir, toName)
	})
}

func hardLink(from, to string) error {
	return onTwoNames("link", from, to, func(fromDir int, from string, toDir int, to string) error {
		return unix.Linkat(fromDir, from, toDir, to, 0)
	})
}

func symlink(text, path string) error {
	if err := inFolder(path, func(dir int, name string) error { return unix.Symlinkat(text, dir, name) }); err != nil {
		return &os.LinkError{Op: "symlink", Old: text, New: path, Err: err}
	}
	return nil
}

func touch(path string, t time.Time) error {
	return onName("chtimes", path, func(dir int, name string) error {
		at, err := unix.TimeToTimespec(t)
		if err != nil {
			return err
		}
		return unix.UtimesNanoAt(dir, name, []unix.Timespec{at, at}, unix.AT_SYMLINK_NOFOLLOW)
	})
}
