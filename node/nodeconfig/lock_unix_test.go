//go:build slow && unix

package nodeconfig

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// A link in the place of the lock makes no file where it leads: the command may be root's.
func TestLockIsNoLink(t *testing.T) {
	t.Parallel()
	dir, elsewhere := t.TempDir(), filepath.Join(t.TempDir(), "nologin")
	must(t, os.Mkdir(filepath.Join(dir, "run"), 0o700))
	must(t, os.Symlink(elsewhere, filepath.Join(dir, LockName)))
	if _, err := LockFolder(dir); err == nil {
		t.Error("it was locked")
	}
	if _, err := os.Lstat(elsewhere); !errors.Is(err, fs.ErrNotExist) {
		t.Error("a file was made elsewhere")
	}
}
