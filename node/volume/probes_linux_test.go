//go:build slow

package volume

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"holdfast/node/nodeconfig"
	"holdfast/store/probe"
)

// smallDisk mounts a small file system with a volume's reserve on it.
func smallDisk(t *testing.T) (dir string, probes *Probes) {
	t.Helper()
	dir = t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=80m,nr_inodes=200"); err != nil {
		t.Skip("cannot mount:", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	must(t, os.Mkdir(filepath.Join(dir, "tmp"), 0o700))
	must(t, probe.KeepReserve(dir))
	probes = NewProbes(slog.New(slog.DiscardHandler))
	must(t, probes.trouble(dir))
	return dir, probes
}

// The inodes that the reserve gives back are for the ledgers: the disk still counts as full.
func TestDiskWithoutInodesOffersNothing(t *testing.T) {
	dir, probes := smallDisk(t)
	for i := range InodesOnDisk(dir) {
		must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600))
	}
	probes.probeAll(t.Context(), []string{dir})
	if err := probes.trouble(dir); err == nil || roomForShards(dir) > 0 {
		t.Errorf("%d bytes are offered; trouble: %v", roomForShards(dir), err)
	}
}

// A file system for large files has fewer inodes in all than the reserve has blocks.
func TestDiskWithFewInodesServesUnlistedVaults(t *testing.T) {
	dir, _ := smallDisk(t)
	if got := bytesByInodes(dir); got < 2*ReservedBytes {
		t.Errorf("an empty disk counts as %d bytes", got)
	}
	for i := range InodesOnDisk(dir) - 10 {
		must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600))
	}
	if got := bytesByInodes(dir); got >= leftByUnlisted {
		t.Errorf("the last 10 inodes of 200 count as %d bytes", got)
	}
}

// A disk with room for a test write, but not for a database to grow, gives up its reserve.
func TestNearlyFullDiskGivesUpItsReserve(t *testing.T) {
	dir, probes := smallDisk(t)
	must(t, os.WriteFile(filepath.Join(dir, "foreign"), make([]byte, FreeOnDisk(dir)-16<<10), 0o600))
	must(t, probes.ready(dir))
	if free := FreeOnDisk(dir); free < probe.ReserveSize {
		t.Errorf("%d bytes are free", free)
	}
}

func TestAStartFreesTheReserveOnlyOfAFullDisk(t *testing.T) {
	for name, fill := range map[string]func(dir string){
		"bytes": func(dir string) {
			must(t, os.WriteFile(filepath.Join(dir, "foreign"), make([]byte, FreeOnDisk(dir)), 0o600))
		},
		"inodes": func(dir string) {
			for i := range InodesOnDisk(dir) {
				must(t, os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600))
			}
		},
	} {
		dir, probes := smallDisk(t)
		must(t, os.Symlink(".", filepath.Join(dir, nodeconfig.VolumeName)))
		before := FreeOnDisk(dir)
		probes.MakeRoomToStart(dir)
		if FreeOnDisk(dir) != before {
			t.Error("a disk with room has lost its reserve")
		}
		fill(dir)
		probes.MakeRoomToStart(dir)
		if err := os.WriteFile(filepath.Join(dir, "admin"), []byte("address"), 0o600); err != nil {
			t.Errorf("without free %s: %v", name, err)
		}
	}
}

func TestPausedVolumeIsNotSaidToServe(t *testing.T) {
	if advice := AdviceOn(unopened(syscall.ENOSPC)); !strings.Contains(advice.String(), "free some space") || strings.Contains(advice.String(), "served") {
		t.Error(advice)
	}
}
