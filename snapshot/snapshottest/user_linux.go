package snapshottest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// Chmod sets the mode of a file, or fails the test.
func Chmod(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

// AsNobody gives a folder to somebody without rights, and makes the rest of the
// test run as him.
func AsNobody(t *testing.T, dirs ...string) {
	t.Helper()
	if os.Geteuid() != 0 {
		return // already without rights
	}
	const nobody = 65534
	for _, dir := range dirs {
		if err := os.Chown(dir, nobody, nobody); err != nil {
			t.Fatal(err)
		}
		for up := dir; len(up) > len(os.TempDir()); up = filepath.Dir(up) {
			info, err := os.Stat(up)
			if err != nil {
				t.Fatal(err)
			}
			if info.Mode().Perm()&0o111 != 0o111 {
				Chmod(t, up, info.Mode()|0o111)
			}
		}
	}
	if err := syscall.Setegid(nobody); err != nil {
		t.Skip("setegid:", err)
	}
	if err := syscall.Seteuid(nobody); err != nil {
		t.Skip("seteuid:", err)
	}
	t.Cleanup(func() {
		if err := errors.Join(syscall.Seteuid(0), syscall.Setegid(0)); err != nil {
			t.Fatal(err)
		}
	})
}

// DeployUser is the number of a user who is not root.
const DeployUser = 4321

// PlantLink makes a link that belongs to DeployUser.
func PlantLink(t *testing.T, to, path string) {
	t.Helper()
	NeedRoot(t)
	must(t, errors.Join(os.Symlink(to, path), os.Lchown(path, DeployUser, DeployUser)))
}

// NeedRoot skips the test unless root runs it.
func NeedRoot(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root may do that")
	}
}

// UserFolder returns an empty folder, and runs the rest of the test as its owner, who is not root.
func UserFolder(t *testing.T) string {
	dir := t.TempDir()
	AsNobody(t, dir)
	t.Cleanup(func() { ModesIn(t, dir) })
	return dir
}

// ModesIn returns the permissions of all folders in a tree, and then opens them.
func ModesIn(t *testing.T, dir string) map[string]fs.FileMode {
	modes := map[string]fs.FileMode{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		modes[strings.TrimPrefix(path, dir)] = info.Mode().Perm()
		return os.Chmod(path, 0o700)
	}))
	return modes
}
