//go:build slow

package vault_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
)

// diskShop has 200 pages, and 12 scans on a disk below them: too few for a sudden loss.
type diskShop struct {
	lossShop
	disk, point string
}

func newDiskShop(t *testing.T) diskShop {
	s := diskShop{lossShop: newLossShop(t)}
	top, err := os.MkdirTemp(effort.Disk, "shop") //nolint:usetesting // t.TempDir may be below /dev, where a backup ignores mounts
	s.check(err)
	t.Cleanup(func() { os.RemoveAll(top) })
	s.dir, s.disk = filepath.Join(top, "shop"), filepath.Join(top, "disk")
	s.point = filepath.Join(s.dir, "scans")
	s.fill(s.dir, "page", 200)
	s.fill(s.disk, "scan", 12)
	s.check(os.Mkdir(s.point, 0o700))
	s.mount()
	t.Cleanup(func() { unix.Unmount(s.point, unix.MNT_DETACH) })
	return s
}

func (s diskShop) fill(dir, name string, count int) {
	s.check(os.MkdirAll(dir, 0o700))
	for i := range count {
		s.check(os.WriteFile(filepath.Join(dir, fmt.Sprint(name, i)), fmt.Append(nil, "the content of ", name, i), 0o600))
	}
}

func (s diskShop) mount() {
	if err := unix.Mount(s.disk, s.point, "", unix.MS_BIND, ""); err != nil {
		s.T.Skip("mount:", err)
	}
}

func (s diskShop) unmount() { s.check(unix.Unmount(s.point, unix.MNT_DETACH)) }

// misses makes a backup, and checks whether it misses the disk.
func (s diskShop) misses(want bool, paths ...string) snapshot.Snapshot {
	s.T.Helper()
	snap := s.Backup(paths...).Snapshot
	if got := slices.Contains(catalog.Texts(snap.Emptied), s.point); got != want {
		s.T.Fatalf("emptied are %q", snap.Emptied)
	}
	return snap
}

func TestAStrayFileHidesNoMissingDisk(t *testing.T) {
	for _, name := range []string{"below", "given", "may not read"} {
		t.Run(name, func(t *testing.T) {
			s := newDiskShop(t)
			path := s.dir
			if name == "given" {
				path = s.point
			}
			if name == "may not read" {
				s.Merchant = s.owner.Joined("till", devices.NewDevice{Rights: ledger.Append})
			}
			good := s.Backup(path).ID()
			s.unmount()
			s.fill(s.point, "log", 20)
			for range 2 {
				if l := s.misses(true, path).Losses; len(l) != 1 || !l[0].Disks || l[0].Beyond {
					t.Fatalf("the losses are %+v", l)
				}
				s.tells(good)
			}
			s.mount()
			s.check(os.WriteFile(filepath.Join(s.point, "scan0"), []byte("an ordinary edit"), 0o600))
			s.misses(false, path)
			s.tells()
		})
	}
}

func TestARetiredDiskRaisesNothing(t *testing.T) {
	s := newDiskShop(t)
	s.Backup(s.dir)
	s.unmount()
	s.fill(s.point, "scan", 12)
	s.misses(false, s.dir)
	s.check(os.RemoveAll(s.point))
	s.fill(s.point, "newer", 12)
	s.misses(false, s.dir)
	s.tells()
}

func TestAnAcceptedDiskIsNotMissedAgain(t *testing.T) {
	s := newDiskShop(t)
	good := s.Backup(s.dir).ID()
	s.unmount()
	s.fill(s.point, "log", 1)
	s.misses(true, s.dir)
	s.decide(s.Merchant, good, backuprun.LossDecision{Accept: true})
	for range 2 {
		s.misses(false, s.dir)
		s.tells()
	}
}

func TestADiskThatReturnsWithoutItsFilesEndsNoLoss(t *testing.T) {
	s := newDiskShop(t)
	good := s.Backup(s.dir).ID()
	s.unmount()
	s.misses(true, s.dir)
	s.check(os.RemoveAll(s.disk))
	s.fill(s.disk, "log", 1)
	s.mount()
	for range 2 {
		s.misses(false, s.dir)
		s.tells(good)
	}
	s.fill(s.disk, "scan", 12)
	s.Backup(s.dir)
	s.tells()
}

func TestAMissingDiskHoldsBackOnlyItsFolder(t *testing.T) {
	s := newDiskShop(t)
	good := s.Backup(s.dir).ID()
	s.unmount()
	s.fill(filepath.Join(s.point, "logs"), "log", 1)
	s.misses(true, s.dir)
	s.mount()
	s.fill(filepath.Join(s.point, "logs"), "unsaved", 1)
	for _, r := range []vault.Restore{{Path: s.dir, Latest: true}, {Path: s.point, Latest: true}, {Path: s.point}} {
		s.fill(s.dir, "surplus", 1)
		r.Target, r.Delete = r.Path, true
		err := s.restoreLatest(r)
		lacksSound := r.Latest && err != nil && !strings.Contains(err.Error(), good[:8])
		if errors.Is(err, vault.ErrRestoreIncomplete) != r.Latest || lacksSound {
			t.Errorf("%+v: %v", r, err)
		}
		for _, name := range []string{"scan11", "logs/unsaved0"} {
			_, err := os.Stat(filepath.Join(s.disk, name))
			s.check(err)
		}
		if _, err := os.Stat(filepath.Join(s.dir, "surplus0")); (err != nil) != (r.Path == s.dir) {
			t.Errorf("%+v: the file beside the disk: %v", r, err)
		}
	}
}

func TestAMissingDiskHidesNoOtherLoss(t *testing.T) {
	s := newDiskShop(t)
	s.Backup(s.dir)
	s.unmount()
	for i := range 200 {
		s.check(os.WriteFile(filepath.Join(s.dir, fmt.Sprint("page", i)), fmt.Append(nil, "scrambled by ransomware ", i), 0o600))
	}
	s.misses(true, s.dir)
	target := t.TempDir()
	s.fill(target, "page", 1)
	err := s.restoreLatest(vault.Restore{Path: s.dir, Target: target, Overwrite: restorer.Always, Latest: true})
	page, _ := os.ReadFile(filepath.Join(target, "page0"))
	if !errors.Is(err, vault.ErrRestoreIncomplete) || string(page) != "the content of page0" {
		t.Errorf("%v, and the page has %q", err, page)
	}
}

func (s lossShop) restoreLatest(r vault.Restore) error {
	session := s.Synced()
	defer session.Close()
	snap, err := session.Catalog.Resolve(s.T.Context(), catalog.Latest, catalog.Filter{})
	s.check(err)
	_, err = session.Restore(s.T.Context(), snap, r)
	return err
}
