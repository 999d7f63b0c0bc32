package keyfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestGuards(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no modes")
	}
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for mode, want := range map[fs.FileMode]Guard{0o600: Private, 0o400: Private, 0o640: Exposed, 0o604: Exposed} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if got, is, err := Of(path); got != want || is != mode || err != nil {
			t.Errorf("%o: %v, %o, %v", mode, got, is, err)
		}
	}
	if left, err := filepath.Glob(filepath.Join(filepath.Dir(path), ".*")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %q, %v", left, err)
	}
	if _, _, err := Of(path + "x"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}
