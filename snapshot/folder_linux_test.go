package snapshot

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// A file that is replaced while its folder is listed may be listed twice. It is stored once: a
// directory with a name twice cannot be read.
func TestNameListedTwice(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	f, err := openFolder(dir)
	must(t, err)
	defer f.release()
	_, err = f.self.Readdirnames(1) // the other two wait in the buffer
	must(t, err)
	_, err = syscall.Seek(int(f.self.Fd()), 0, io.SeekStart) // and all three follow them
	must(t, err)

	m := newMemStore()
	run := newArchiving(m, ArchiveOptions{})
	run.cancel = func(err error) { t.Error(err) }
	run.walkFolder(t.Context(), f, visit{}, run.root)
	run.root.leave(t.Context())
	if got := paths(t, m, run.root.id, "/"); !slices.Equal(got, []string{"/a", "/b", "/c"}) {
		t.Errorf("stored: %q", got)
	}
}

// btrfs leaves a file out of a listing if it is replaced meanwhile. It is stored all the same.
func TestNameMissingFromListing(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a", "b", "c"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o700))
	}
	f, err := openFolder(dir)
	must(t, err)
	defer f.release()
	_, err = f.self.Readdirnames(1) // the walk's listing lacks this one
	must(t, err)
	must(t, os.Chtimes(dir, time.Time{}, time.Unix(1e9, 0))) // changed, and dated back as by rsync

	m := newMemStore()
	run := newArchiving(m, ArchiveOptions{})
	run.cancel = func(err error) { t.Error(err) }
	run.walkFolder(t.Context(), f, visit{}, run.root)
	run.root.leave(t.Context())
	if got := paths(t, m, run.root.id, "/"); !slices.Equal(got, []string{"/a", "/b", "/c"}) {
		t.Errorf("stored: %q", got)
	}
}

// On btrfs a listing is as old as the opening of its folder, however late it is read.
func TestChangedSinceOpening(t *testing.T) {
	f, err := openFolder(t.TempDir())
	must(t, err)
	defer f.release()
	for shift, want := range map[time.Duration]bool{-time.Hour: false, time.Hour: true} {
		f.opened = TimeOf(time.Now().Add(shift))
		if got := f.unchanged(); got != want {
			t.Errorf("opened %v after its last change: unchanged is %v", shift, got)
		}
	}
}

func TestWatchRenames(t *testing.T) {
	dir := t.TempDir()
	f, err := openFolder(dir)
	must(t, err)
	defer f.release()
	arrived := watchRenames(f)
	var want []string
	for i := range 255 { // every length of a name, and more than one read returns
		name := strings.Repeat("n", i+1)
		must(t, os.WriteFile(filepath.Join(dir, "temp"), nil, 0o600))
		must(t, os.Rename(filepath.Join(dir, "temp"), filepath.Join(dir, name)))
		want = append(want, name)
	}
	if got := arrived(); !slices.Equal(got, want) {
		t.Errorf("%d names arrived, not these %d: %q", len(got), len(want), got)
	}
}
