//go:build slow

package backuprun

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
)

// The index turns out to be damaged, and the system does not let go of a file that is open, as
// Windows does not and a mount point is not removed either: the backup is made all the same.
func TestDamagedIndexThatStays(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	path := filepath.Join(m.home.Cache, s.Replica.Vault().Hex(), "index.db")
	if err := unix.Mount(path, path, "", unix.MS_BIND, ""); err != nil {
		t.Skip("mount:", err)
	}
	defer unix.Unmount(path, unix.MNT_DETACH)
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	at := 2 * os.Getpagesize()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(bytesOf(10, int(info.Size())-at), int64(at)); err != nil {
		t.Fatal(err)
	}
	data := bytesOf(9, 300_000)
	r, err := Run(t.Context(), s, Backup{Name: "db", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	wantFile(t, s, r.ID(), "/db", data)
}
