//go:build slow

package ownstore

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/powercut"
	"holdfast/store/seats"
)

// wantFlushed passes over locks and scratch files, which a power cut may take or bring back.
func wantFlushed(t *testing.T, disk *powercut.Disk, operation string) {
	t.Helper()
	written, removed := disk.Unflushed()
	left := slices.DeleteFunc(append(written, removed...), func(name string) bool {
		return strings.HasSuffix(name, "lock") || slices.Contains([]string{"run", "certificate.new", restName}, path.Base(name))
	})
	if len(left) > 0 {
		t.Errorf("a power cut after %s would take back %q", operation, left)
	}
}

// storeOn makes a store whose home and first disk are folders of a recording disk.
func storeOn(t *testing.T, disk *powercut.Disk) (Store, seats.Layout) {
	for _, name := range []string{"home", "first", "second"} {
		must(t, os.Mkdir(filepath.Join(disk.Dir, name), 0o700))
	}
	disk.FlushAll()
	s := Store{Home: filepath.Join(disk.Dir, "home", "anna")}
	p, err := s.Apply(t.Context(), []string{filepath.Join(disk.Dir, "first", "backup")})
	must(t, err)
	wantFlushed(t, disk, "making a store")
	return s, p.Layout
}

func TestANewDiskSurvivesAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	s, l := storeOn(t, disk)
	second := filepath.Join(disk.Dir, "second", "backup")
	must(t, s.Replace(t.Context(), Replacement{Old: l.Folders[0], Path: second}, func(string) {}))
	wantFlushed(t, disk, "replacing a disk")
	_, err := Store{Home: filepath.Join(disk.Dir, "home", "ben")}.Apply(t.Context(), []string{second})
	must(t, err)
	wantFlushed(t, disk, "adopting a store")
}

// Each step is checked alone, since a later flush of the same folder would hide a missing one.
func TestEachStepOfAReplacementIsFlushed(t *testing.T) {
	disk := powercut.New(t)
	s, l := storeOn(t, disk)
	e, seat := &edit{Store: s, l: l}, l.Seats[0]
	f := newFolder(l, filepath.Join(disk.Dir, "second", "backup"))
	e.l.Folders = append(e.l.Folders, f)
	must(t, s.furnish(e.l, f))
	wantFlushed(t, disk, "furnishing a folder")
	must(t, e.newCopier().copyTree(t.Context(), l.NodeDir(seat), filepath.Join(f.Dir(), seat.Name()), f))
	wantFlushed(t, disk, "copying a seat")
	must(t, e.removeMoved())
	wantFlushed(t, disk, "removing a seat's copy")
	must(t, e.removeKeys(f))
	wantFlushed(t, disk, "removing the keys")
}

func TestARemadeSeatSurvivesAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	s, l := storeOn(t, disk)
	must(t, os.WriteFile(filepath.Join(mainVolume(l, l.Seats[0]), trashName, "shard"), []byte("deleted"), 0o600))
	disk.FlushAll()
	r := Replacement{Old: l.Folders[0], Path: filepath.Join(disk.Dir, "second", "backup"), Lost: l.In(l.Folders[0])}
	must(t, s.Replace(t.Context(), r, func(string) {}))
	wantFlushed(t, disk, "making seats anew")
}

func TestGivingUpLosesNoKeyInAPowerCut(t *testing.T) {
	disk := powercut.New(t)
	s, l := storeOn(t, disk)
	must(t, os.RemoveAll(l.Folders[0].Path))
	disk.FlushAll()
	must(t, s.GiveUp(t.Context(), nil))
	wantFlushed(t, disk, "giving up")
	disk.EachCut(t, func(powercut.Cut) {
		if !exists(passKey().in(seats.HomeDir(s.Home))) && !exists(passKey().in(seats.HomeDir(s.FormerHome(l)))) {
			t.Error("the keys are lost")
		}
	}, powercut.Nothing)
}
