//go:build !windows

package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Root writes to /dev/null or /dev/stdout by name: both stay what they are.
func TestDevicesAreNotReplaced(t *testing.T) {
	dir := t.TempDir()
	pipe, null, out := filepath.Join(dir, "pipe"), filepath.Join(dir, "null"), filepath.Join(dir, "stdout")
	if err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.Symlink(os.DevNull, null), os.Symlink("/proc/self/fd/1", out)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{pipe, null, out} {
		before, err := os.Lstat(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := WriteFile(path, []byte("x"), 0o644); !errors.Is(err, ErrNotFile) {
			t.Errorf("%s: %v", path, err)
		}
		if after, err := os.Lstat(path); err != nil || !os.SameFile(before, after) {
			t.Errorf("%s was replaced: %v", path, err)
		}
	}
	if n := names(t, dir); len(n) != 3 {
		t.Errorf("left in the folder: %v", n)
	}
}
