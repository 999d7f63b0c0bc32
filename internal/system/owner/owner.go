package owner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/system/linkguard"
)

// Mkdir is os.Mkdir for the owner of the folder that it is made in.
func Mkdir(path string, perm fs.FileMode) error {
	if err := linkguard.Mkdir(path, perm); err != nil {
		return err
	}
	return Take(path)
}

// MkdirAll is os.MkdirAll for the owner of the last folder that is there.
func MkdirAll(path string, perm fs.FileMode) error {
	if fi, err := os.Stat(path); err == nil && fi.IsDir() {
		return linkguard.MkdirAll(path, perm) // it makes nothing, and judges the way
	}
	if parent := filepath.Dir(path); parent != path {
		if err := MkdirAll(parent, perm); err != nil {
			return err
		}
	}
	if err := Mkdir(path, perm); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	fi, err := os.Stat(path)
	if err == nil && !fi.IsDir() {
		err = &fs.PathError{Op: "mkdir", Path: path, Err: fs.ErrExist}
	}
	return err
}

// Of returns the user that a file belongs to; false if it is missing, or the system has no such owners.
func Of(path string) (uid int, ok bool) {
	uid, _, ok = of(path)
	return uid, ok
}
