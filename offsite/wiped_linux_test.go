//go:build slow

package offsite

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/system/mounts"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

func TestWipedDiskIsNotAway(t *testing.T) {
	c, r := machine(t)
	c.Home.Dir = "/proc" // which is on no disk of the test
	disk := t.TempDir()
	at, err := remote.ParseAddress(filepath.Join(disk, "a", "b", "copy"))
	must(t, err)
	must(t, os.RemoveAll(r.Address.Folder()))
	r.Address, r.SameDisk = at, false
	causes := map[string]destination.Cause{"": destination.Away, "another disk": destination.Away}
	if own := mounts.Identity(disk); own != "" {
		causes[own] = destination.Gone
	}
	for fileSystem, want := range causes {
		r.FileSystem = fileSystem
		_, err := findDisk(c, r, 0)
		if got := failureOf(err, destination.Failure{}, time.Now()); got.Cause != want {
			t.Errorf("last seen on %q: %+v", fileSystem, got)
		}
	}
}
