//go:build !unix

package linkguard

import (
	"io/fs"
	"os"
	"time"
)

func openFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag, perm)
}

func openRoot(path string) (*os.Root, error) { return os.OpenRoot(path) }

func mkdirAll(path string, perm fs.FileMode) error { return os.MkdirAll(path, perm) }

func mkdir(path string, perm fs.FileMode) error { return os.Mkdir(path, perm) }
func remove(path string) error                  { return os.Remove(path) }
func rename(from, to string) error              { return os.Rename(from, to) }
func hardLink(from, to string) error            { return os.Link(from, to) }
func symlink(text, path string) error           { return os.Symlink(text, path) }
func touch(path string, t time.Time) error      { return os.Chtimes(path, t, t) }
