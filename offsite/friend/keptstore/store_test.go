//go:build slow

package keptstore

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/diskspace"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/store/backupdir"
)

func wantError(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: %v, want %v", what, err, want)
	}
}

func TestAFullSpaceStillReadsRenewsAndTakesProbes(t *testing.T) {
	c := newClock()
	s := newStore(t, t.TempDir(), c)
	put := func(name string) (remote.Version, error) {
		up := upload(name, "data", c.Now().Add(day))
		up.Offer = offerOf(Overhead + 4)
		return s.Put(up)
	}
	v, err := put(shardName(1))
	must(t, err)
	_, err = put(shardName(2))
	wantError(t, "the second upload", err, ErrFull)
	must(t, s.Lock(t.Context(), v, c.Now().Add(2*day)))
	if content, err := contentOf(s, v); err != nil || content != "data" || v.ETag != "8d777f385d3dfec8815d20f7496026dc" {
		t.Errorf("%+v has %q: %v", v, content, err)
	}
	for i := range freeProbes + 1 {
		if _, err = put("probe/holdfast-" + strings.Repeat("A", 24) + string([]byte{'A' + byte(i/26), 'A' + byte(i%26)})); (err == nil) != (i < freeProbes) {
			t.Fatalf("probe %d: %v", i, err)
		}
	}
}

func TestUnfinishedUploadsCountAndNeedTheirRightAtTheEnd(t *testing.T) {
	s := newStore(t, t.TempDir(), newClock())
	content, feed := io.Pipe()
	var ended error
	slow := Upload{Name: shardName(1), Size: 2, Content: content, Offer: func() (int64, error) { return Overhead + 10, ended }}
	result := make(chan error)
	go func() {
		_, err := s.Put(slow)
		result <- err
	}()
	feed.Write([]byte("a"))
	other := upload(shardName(2), "b", time.Time{})
	other.Offer = offerOf(Overhead + 10)
	_, err := s.Put(other)
	wantError(t, "beside an unfinished upload", err, ErrFull)
	ended = errors.New("the key has ended")
	feed.Write([]byte("a"))
	wantError(t, "the slow upload", <-result, ended)
	_, err = s.Put(other)
	must(t, err)
}

func TestConcurrentUploadsCanFillTheWholeOffer(t *testing.T) {
	const rounds, writers, each = 10, 4, 3
	s := newStore(t, t.TempDir(), newClock())
	for round := range rounds {
		var all sync.WaitGroup
		for writer := range writers {
			all.Go(func() {
				for i := range each {
					up := upload(shardName((round*writers+writer)*each+i), "data", time.Time{})
					up.Offer = offerOf(int64(round+1) * writers * each * (Overhead + up.Size))
					_, err := s.Put(up)
					wantError(t, "an upload within the offer", err, nil)
				}
			})
		}
		all.Wait()
	}
}

func TestUploadsLeaveTheDiskItsReserve(t *testing.T) {
	s := newStore(t, t.TempDir(), newClock())
	s.measure = func(string) diskspace.Disk { return diskspace.Disk{Size: 100 << 30, Free: 2<<30 + Overhead + 4} }
	_, err := s.Put(upload(shardName(1), "12345", time.Time{}))
	wantError(t, "into the reserve", err, ErrDiskFull)
	_, err = s.Put(upload(shardName(1), "1234", time.Time{}))
	must(t, err)
}

func TestAnAbsentDiskIsNeitherWrittenNorEmpty(t *testing.T) {
	parent := t.TempDir()
	s := newStore(t, parent, newClock())
	v, err := s.Put(upload(shardName(1), "data", time.Time{}))
	must(t, err)
	must(t, os.Rename(s.dir, filepath.Join(t.TempDir(), "away")))
	for _, isMountPoint := range []bool{false, true} {
		if isMountPoint {
			must(t, os.Mkdir(s.dir, 0o700))
		}
		_, err = s.Put(upload(shardName(2), "data", time.Time{}))
		wantError(t, "put", err, ErrAbsent)
		_, err = contentOf(s, v)
		wantError(t, "read", err, ErrAbsent)
		wantError(t, "delete", s.Delete(t.Context(), v), ErrAbsent)
		err = nil
		for _, err = range s.List(t.Context(), "") {
		}
		wantError(t, "list", err, ErrAbsent)
		if entries, _ := os.ReadDir(s.dir); len(entries) > 0 {
			t.Errorf("written in the disk's place: %v", entries)
		}
	}
}

func TestALostDatabaseLocksEverythingAndKeepsTheIDs(t *testing.T) {
	c := newClock()
	s := newStore(t, t.TempDir(), c)
	s.Put(upload(shardName(1), "first", time.Time{}))
	v, err := s.Put(upload(shardName(1), "second", time.Time{}))
	must(t, err)
	must(t, os.Remove(filepath.Join(s.dir, databaseName)))
	c.truth = c.truth.Add(399 * day)
	wantError(t, "delete", s.Delete(t.Context(), v), ErrLocked)
	u, err := s.Usage()
	isRecounted := err == nil && u.Bytes == 11 && !u.Rebuilt.IsZero()
	if content, _ := contentOf(s, v); content != "second" || !isRecounted {
		t.Errorf("%q, %+v, %v", content, u, err)
	}
	c.truth = c.truth.Add(MaxLock + day)
	must(t, s.Delete(t.Context(), v))
	if _, err := os.Stat(filepath.Join(s.dir, backupdir.KeptVersions)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an empty folder stays: %v", err)
	}
}

// Two Stores stand for the service and a command.
func TestConcurrentUploadsOfOneNameGetDifferentVersions(t *testing.T) {
	c := newClock()
	one := newStore(t, t.TempDir(), c)
	stores := []*Store{one, New(one.dir, one.id, c)}
	var all sync.WaitGroup
	for i := range backupdir.MaxKeptVersions {
		all.Go(func() {
			want := strings.Repeat("x", i+1)
			v, err := stores[i%2].Put(upload(shardName(1), want, c.Now().Add(day)))
			if content, _ := contentOf(one, v); err != nil || content != want {
				t.Errorf("upload %d: %q, %v", i, content, err)
			}
		})
	}
	all.Wait()
	_, err := one.Put(upload(shardName(1), "more", time.Time{}))
	wantError(t, "one more", err, ErrCrowded)
}

// plant writes files as if they had been copied in by hand.
func plant(t *testing.T, s *Store, files ...string) {
	for _, file := range files {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(s.dir, file)), 0o700))
		must(t, os.WriteFile(filepath.Join(s.dir, file), []byte("x"), 0o600))
	}
}

func ledgerName(vault, charter int) string {
	return layout.Object{Kind: layout.Charter, Number: charter}.Name(ident.NewCID(ident.DagCBOR, [32]byte{byte(vault)}))
}

func TestAListingGoesOnAfterAnyCursor(t *testing.T) {
	s := newStore(t, t.TempDir(), newClock())
	files := []string{shardName(1), shardName(2), backupdir.KeptPath(shardName(1), 2), backupdir.KeptPath(shardName(1), 10), "spare/" + ledgerName(1, 1)}
	for i := range namesAtOnce + 10 {
		files = append(files, ledgerName(1, i+1))
	}
	plant(t, s, append(files, "ledger/foreign")...)
	after := func(cursor string) (all []string) {
		for v, err := range s.ListAfter(t.Context(), "", cursor) {
			must(t, err)
			all = append(all, Cursor(v))
		}
		return all
	}
	must(t, s.Recount(t.Context()))
	all := after("")
	if !slices.Equal(slices.Sorted(slices.Values(all)), slices.Sorted(slices.Values(files))) {
		t.Fatalf("%d of %d are listed", len(all), len(files))
	}
	for _, i := range []int{0, 700, len(all) - 6, len(all) - 5, len(all) - 4, len(all) - 3, len(all) - 2, len(all) - 1} {
		if rest := after(all[i]); !slices.Equal(rest, all[i+1:]) {
			t.Errorf("after %s come %d, and not %d", all[i], len(rest), len(all[i+1:]))
		}
	}
	plant(t, s, ledgerName(1, 99_999))
	if len(after("")) != len(all) {
		t.Error("a page has read the whole of a large folder")
	}
	must(t, os.Remove(filepath.Join(s.dir, databaseName)))
	must(t, os.Mkdir(filepath.Join(s.dir, databaseName), 0o700))
	if rest := after(all[700]); len(rest) != len(all[701:])+1 {
		t.Errorf("without a database, %d of %d follow", len(rest), len(all[701:])+1)
	}
}

func TestTheNumberOfVaultsIsBounded(t *testing.T) {
	s := newStore(t, t.TempDir(), newClock())
	for i := range maxVaults {
		plant(t, s, ledgerName(i, 1))
	}
	_, err := s.Put(upload(ledgerName(maxVaults, 1), "x", time.Time{}))
	wantError(t, "another vault", err, ErrCrowded)
	_, err = s.Put(upload(ledgerName(0, 1), "x", time.Time{}))
	must(t, err)
	if all, err := s.FirstCharters(); len(all) != maxVaults+1 || err != nil {
		t.Errorf("%d charters: %v", len(all), err)
	}
}
