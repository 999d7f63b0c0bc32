//go:build slow

package vault_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/vault/backuprun"
	"holdfast/vault/clienttest"
)

// A disk below a given path fails one night and is not mounted the next: it is missed every night, also
// once its mount point has been removed.
func TestDiskFailsThenIsGone(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	home, err := os.MkdirTemp(effort.Disk, "home") //nolint:usetesting // t.TempDir may be below /dev, where a backup ignores mounts
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(home) })
	disk := filepath.Join(home, "disk")
	ledger := filepath.Join(disk, "ledger")
	if err := os.Mkdir(disk, 0o755); err != nil {
		t.Fatal(err)
	}
	mount := func(to, kind, options string) {
		t.Helper()
		if err := unix.Mount("none", to, kind, 0, options); err != nil {
			t.Skip("mount:", err)
		}
		t.Cleanup(func() { unix.Unmount(to, unix.MNT_DETACH) })
	}
	fuse, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err != nil {
		t.Skip(err)
	}
	defer fuse.Close()
	forOther := fmt.Sprintf("fd=%d,rootmode=100000,user_id=1000,group_id=1000", fuse.Fd()) // root may not look at it
	mount(disk, "tmpfs", "")
	for _, path := range []string{ledger, filepath.Join(home, "notes")} {
		if err := os.WriteFile(path, []byte("text"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	for _, night := range []struct {
		name    string
		before  func()
		unread  int
		emptied [][]byte
	}{
		{name: "well", before: func() {}},
		{name: "its files cannot be read", before: func() { mount(ledger, "fuse", forOther) }, unread: 1},
		{name: "not mounted", before: func() { unix.Unmount(ledger, unix.MNT_DETACH); unix.Unmount(disk, unix.MNT_DETACH) }, emptied: [][]byte{[]byte(disk)}},
		{name: "its mount point is gone", before: func() { os.Remove(disk) }, emptied: [][]byte{[]byte(disk)}},
		{name: "still gone", before: func() {}, emptied: [][]byte{[]byte(disk)}},
	} {
		night.before()
		r, err := runBackup(m, t.Context(), backuprun.Backup{Paths: []string{home}}, nil)
		if err != nil {
			t.Fatal(night.name, err)
		}
		if !slices.EqualFunc(r.Snapshot.Emptied, night.emptied, slices.Equal) || len(r.Unread) != night.unread {
			t.Errorf("%s: %q is marked as emptied, and %v was not read", night.name, r.Snapshot.Emptied, r.Unread)
		}
	}
}
