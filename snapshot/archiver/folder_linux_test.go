package archiver

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"holdfast/snapshot/filesys"
	"holdfast/snapshot/snapshottest"
)

// A file that is replaced while its folder is listed may be listed twice. It is stored once: a
// directory with a name twice cannot be read.
func TestNameListedTwice(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	f, err := filesys.OpenFolder(dir)
	must(t, err)
	defer f.Release()
	_, err = f.Self().Readdirnames(1) // the other two wait in the buffer
	must(t, err)
	_, err = syscall.Seek(int(f.Self().Fd()), 0, io.SeekStart) // and all three follow them
	must(t, err)

	m := snapshottest.NewMemStore()
	run := newArchiving(m, Options{})
	run.cancel = func(err error) { t.Error(err) }
	run.walkFolder(t.Context(), f, visit{}, run.root)
	run.root.leave(t.Context())
	if got := snapshottest.Paths(t, m, run.root.id, "/"); !slices.Equal(got, []string{"/a", "/b", "/c"}) {
		t.Errorf("stored: %q", got)
	}
}

// btrfs leaves a file out of a listing if it is replaced meanwhile. It is stored all the same.
func TestNameMissingFromListing(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	f, err := filesys.OpenFolder(dir)
	must(t, err)
	defer f.Release()
	_, err = f.Self().Readdirnames(1) // the walk's listing lacks this one
	must(t, err)
	must(t, os.Chtimes(dir, time.Time{}, time.Unix(1e9, 0))) // changed, and dated back as by rsync

	m := snapshottest.NewMemStore()
	run := newArchiving(m, Options{})
	run.cancel = func(err error) { t.Error(err) }
	run.walkFolder(t.Context(), f, visit{}, run.root)
	run.root.leave(t.Context())
	if got := snapshottest.Paths(t, m, run.root.id, "/"); !slices.Equal(got, []string{"/a", "/b", "/c"}) {
		t.Errorf("stored: %q", got)
	}
}
