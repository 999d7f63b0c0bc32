package disks

import (
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
)

func TestPathsThatTouchAVolume(t *testing.T) {
	effort.Slow(t)
	r, home := newRack(t, 600).write(), t.TempDir()
	volume := filepath.Join(r.dir, "disk-0")
	r.link(r.dir, filepath.Join(home, "all"))
	r.link(filepath.Join(volume, "shards"), filepath.Join(home, "shards"))
	r.link(filepath.Join(volume, "new"), filepath.Join(home, "dangling"))
	r.link("loop", filepath.Join(home, "loop"))
	t.Chdir(home)
	for _, from := range []string{r.dir, "all"} {
		set := r.find(from)
		for path, want := range map[string][2]bool{ // inside, around
			volume: {true, true}, r.dir: {false, true}, "all": {false, true}, "all/disk-0/new/..": {true, true},
			"shards/new/er": {true, false}, "shards/../new": {true, false}, "shards/../..": {false, true}, "dangling": {true, false},
			"new": {}, "loop/new": {}, "all/disk-00": {},
		} {
			if got := [2]bool{set.Holds(path) != nil, set.Below(path) != nil}; got != want || (set.OriginalBelow(path) != nil) != want[1] {
				t.Errorf("%s: inside and around a volume: %v, want %v", path, got, want)
			}
		}
	}
}

// The same command must continue where --from finds the copies too.
func TestCopiesBesideTheDisks(t *testing.T) {
	r := newRack(t, 600).write()
	to := filepath.Join(r.dir, "copies")
	r.put(filepath.Join(r.dir, "disk-0", orphanage, "#1"), r.files[1])
	first := r.copy(r.dir, to)
	if set := r.find(r.dir); set.OriginalBelow(to) != nil || set.Below(to) == nil {
		t.Error("the copies are not told from the disks")
	}
	if again := r.copy(r.dir, to); again.Files != 0 || again.Skipped != first.Files {
		t.Errorf("%+v after %+v", again, first)
	}
}
