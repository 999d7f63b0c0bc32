package filesys

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/snapshot"
)

// On btrfs a listing is as old as the opening of its folder, however late it is read.
func TestChangedSinceOpening(t *testing.T) {
	f, err := OpenFolder(t.TempDir())
	must(t, err)
	defer f.Release()
	for shift, want := range map[time.Duration]bool{-time.Hour: false, time.Hour: true} {
		f.opened = snapshot.TimeOf(time.Now().Add(shift))
		if got := f.unchanged(); got != want {
			t.Errorf("opened %v after its last change: unchanged is %v", shift, got)
		}
	}
}

func TestWatchRenames(t *testing.T) {
	dir := t.TempDir()
	f, err := OpenFolder(dir)
	must(t, err)
	defer f.Release()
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
