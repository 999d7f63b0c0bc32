package linkguard

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// The functions of this file change a name in a folder. The rule covers the way to that folder, and a link
// that has the name itself is not followed.

// Mkdir is os.Mkdir under the rule.
func Mkdir(path string, perm fs.FileMode) error {
	if os.Geteuid() != 0 {
		return os.Mkdir(path, perm)
	}
	return mkdir(path, perm)
}

// Remove is os.Remove under the rule.
func Remove(path string) error {
	if os.Geteuid() != 0 {
		return os.Remove(path)
	}
	return remove(path)
}

// RemoveAll is os.RemoveAll under the rule.
func RemoveAll(path string) error {
	if os.Geteuid() != 0 {
		return os.RemoveAll(path)
	}
	if err := remove(path); err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	dir, name := split(path)
	root, err := openRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer root.Close()
	err = root.RemoveAll(name)
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		failed.Path = filepath.Join(dir, failed.Path)
	}
	return err
}

// Rename is os.Rename under the rule.
func Rename(from, to string) error {
	if os.Geteuid() != 0 {
		return os.Rename(from, to)
	}
	return rename(from, to)
}

// Link is os.Link under the rule.
func Link(from, to string) error {
	if os.Geteuid() != 0 {
		return os.Link(from, to)
	}
	return hardLink(from, to)
}

// Symlink is os.Symlink under the rule.
func Symlink(text, path string) error {
	if os.Geteuid() != 0 {
		return os.Symlink(text, path)
	}
	return symlink(text, path)
}

// Touch sets a file's times of access and of modification.
func Touch(path string, t time.Time) error {
	if os.Geteuid() != 0 {
		return os.Chtimes(path, t, t)
	}
	return touch(path, t)
}

// split returns the folder of a path and its last name. It does not clean the path: link/.. leads through the link.
func split(path string) (dir, name string) {
	if trimmed := strings.TrimRight(path, "/"); trimmed != "" {
		path = trimmed
	}
	if dir, name = filepath.Split(path); dir == "" || name == "" {
		return ".", path
	}
	return dir, name
}
