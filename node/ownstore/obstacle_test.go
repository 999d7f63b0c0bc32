//go:build slow

package ownstore

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"holdfast/store/seats"
)

func TestAFolderIsKnownByWhatItHolds(t *testing.T) {
	s, old, clone := Store{Home: t.TempDir()}, t.TempDir(), t.TempDir()
	p, err := s.Apply(t.Context(), []string{old})
	must(t, err)
	refuses := func(want error) func(Plan, error) {
		return func(_ Plan, err error) {
			t.Helper()
			if !errors.Is(err, want) || !errors.As(err, new(ObstacleError)) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	}
	must(t, os.CopyFS(clone, os.DirFS(old)))
	refuses(ErrCopy)(s.Plan([]string{clone}))
	refuses(ErrCopy)(Store{Home: t.TempDir()}.Plan([]string{old, clone}))
	must(t, os.RemoveAll(clone))

	must(t, os.Rename(old, clone))
	if l, _ := s.Layout(); len(Present(l)) > 0 {
		t.Error("the new path is used without the owner's word")
	}
	refuses(ErrInTheWay)(s.PlanAnew([]string{clone}))
	must(t, os.WriteFile(filepath.Join(clone, seats.Subfolder, seats.FileName), []byte("rot"), 0o600))
	refuses(ErrInTheWay)(Store{Home: t.TempDir()}.Plan([]string{clone}))
	p, err = s.Apply(t.Context(), []string{clone})
	must(t, err)
	if len(Present(p.Layout)) != seats.Count || !slices.Equal(p.Moved, []Move{{old, clone}}) {
		t.Errorf("with a damaged layout: %+v", p)
	}

	must(t, os.WriteFile(passKey().in(p.Folders[0].Dir()), []byte("rot"), 0o600))
	refuses(ErrDamaged)(Store{Home: t.TempDir()}.Apply(t.Context(), []string{clone}))
}

func TestAnOlderCopyNeedsMoreThanItsName(t *testing.T) {
	s, disk, clone := Store{Home: t.TempDir()}, t.TempDir(), t.TempDir()
	p, err := s.Apply(t.Context(), []string{disk})
	must(t, err)
	must(t, os.CopyFS(clone, os.DirFS(disk)))
	must(t, os.MkdirAll(filepath.Join(p.NodeDir(p.Seats[2]), "volume", "ledger", "vault", "entry"), 0o700))
	s.noteStamp(p.Layout, p.Seats[2], 0)
	moved := filepath.Join(t.TempDir(), "moved")
	must(t, os.Rename(disk, moved))
	if _, err := s.Plan([]string{clone}); !errors.Is(err, ErrOlder) {
		t.Errorf("the older copy: %v", err)
	}
	_, err = s.Plan([]string{moved})
	must(t, err)
	s.AcceptsOlder = true
	_, err = s.Plan([]string{clone})
	must(t, err)
}

func TestOnlyDataIsCopiedPastBadSectors(t *testing.T) {
	for path, want := range map[string]string{
		"/a/seat-1/volume/shards/ab/cd": "shards", "/a/seat-1/volume/logs/ab/cd/1": "logs", "/a/seat-1/volume/ledger/member.db": "",
		"/volume/shards/seat-1/volume/book.db": "", "/volume/shards/holdfast-store/seat-1/node.toml": "",
	} {
		if got := areaOf(path); got != want {
			t.Errorf("%s is in the area %q, and not in %q", path, got, want)
		}
		if err := new(copier).passOver(path, syscall.EIO); (err == nil) != (want != "") {
			t.Errorf("a bad sector in %s: %v", path, err)
		}
		for _, cause := range []error{os.ErrClosed, syscall.EACCES, syscall.EMFILE} {
			if new(copier).passOver(path, cause) == nil {
				t.Errorf("%s is passed over for %v", path, cause)
			}
		}
	}
}

func TestAnEarlierCopyStaysIfItsSourceHasGone(t *testing.T) {
	earlier := t.TempDir()
	shard := filepath.Join(earlier, "shard")
	must(t, os.WriteFile(shard, []byte("the last one"), 0o600))
	err := new(edit).newCopier().copyTree(t.Context(), filepath.Join(t.TempDir(), "unplugged"), earlier, seats.Folder{})
	if !errors.Is(err, os.ErrNotExist) || !exists(shard) {
		t.Errorf("the earlier copy stays: %v; the error: %v", exists(shard), err)
	}
}
