//go:build slow

package ownstore

import (
	"bytes"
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

// badSector is a file with one byte that cannot be read.
type badSector struct {
	data []byte
	at   int64
	err  error
}

func (b badSector) ReadAt(p []byte, off int64) (int, error) {
	if off <= b.at && b.at < off+int64(len(p)) {
		return copy(p, b.data[off:b.at]), b.err
	}
	return copy(p, b.data[off:]), nil
}

func TestOnlyShardsAreCopiedPastBadSectors(t *testing.T) {
	data := bytes.Repeat([]byte{7}, 200_000)
	file, err := os.Create(filepath.Join(t.TempDir(), "copy"))
	must(t, err)
	defer file.Close()
	must(t, salvage(file, badSector{data, 70_000, syscall.EIO}, int64(len(data))))
	got, err := os.ReadFile(file.Name())
	must(t, err)
	if err := salvage(file, badSector{data, 70_000, os.ErrClosed}, int64(len(data))); err == nil {
		t.Error("another failure is passed over")
	}
	clear(data[70_000 : 128<<10])
	if !bytes.Equal(got, data) {
		t.Error("more than the bad block is lost")
	}
	for path, want := range map[string]bool{
		"/a/seat-1/volume/shards/ab/cd": true, "/a/seat-1/volume/ledger/member.db": false, "/volume/shards/seat-1/volume/book.db": false,
		"/volume/shards/holdfast-store/seat-1/node.toml": false,
	} {
		if holdsShard(path) != want {
			t.Errorf("%s: want %v", path, want)
		}
	}
}

func TestAnEarlierCopyStaysIfItsSourceHasGone(t *testing.T) {
	earlier := t.TempDir()
	shard := filepath.Join(earlier, "shard")
	must(t, os.WriteFile(shard, []byte("the last one"), 0o600))
	err := new(edit).copyTree(t.Context(), filepath.Join(t.TempDir(), "unplugged"), earlier)
	if !errors.Is(err, os.ErrNotExist) || !exists(shard) {
		t.Errorf("the earlier copy stays: %v; the error: %v", exists(shard), err)
	}
}
