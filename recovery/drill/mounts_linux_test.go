//go:build slow

package drill

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCleanUpSparesMountedFiles(t *testing.T) {
	live, parent := t.TempDir(), filepath.Join(t.TempDir(), "a scratch folder")
	w := workspace{note: filepath.Join(t.TempDir(), "note")}
	scratch, err := w.makeScratch(parent)
	must(t, err)
	file, at := filepath.Join(live, "shop.db"), filepath.Join(scratch, "data")
	if err := os.MkdirAll(at, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := unix.Mount(live, at, "", unix.MS_BIND, ""); err != nil {
		t.Skip("this user cannot mount:", err)
	}
	refused := w.removeScratch()
	_, err = os.Stat(file)
	if unmounted := unix.Unmount(at, 0); refused == nil || err != nil || unmounted != nil {
		t.Fatalf("clean-up: %v; the mounted file: %v; unmount: %v", refused, err, unmounted)
	}
	_, err = w.makeScratch(parent) // the next drill does not forget the first folder
	must(t, err)
	must(t, w.removeScratch())
	if left, err := os.ReadDir(parent); len(left) > 0 || err != nil {
		t.Errorf("left: %v, %v", left, err)
	}
}
