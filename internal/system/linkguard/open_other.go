//go:build !unix

package linkguard

import (
	"io/fs"
	"os"
)

func openFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag, perm)
}

func openRoot(path string) (*os.Root, error) { return os.OpenRoot(path) }

func mkdirAll(path string, perm fs.FileMode) error { return os.MkdirAll(path, perm) }
