//go:build slow

package offsite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// smallDisk has room for so many files.
type smallDisk struct {
	*remotetest.Memory
	mu    sync.Mutex
	room  int
	files map[string]bool
}

// fill leaves room for some more files.
func (w *world) fill(free int) *smallDisk {
	d := &smallDisk{Memory: w.bucket, files: map[string]bool{}}
	for _, v := range w.versions("") {
		d.files[v.Name] = true
	}
	d.room, w.disk = len(d.files)+free, d
	return d
}

func (d *smallDisk) Put(ctx context.Context, name string, content []byte, until time.Time) (v remote.Version, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.files) >= d.room {
		return v, syscall.ENOSPC
	}
	if v, err = d.Memory.Put(ctx, name, content, until); err == nil {
		d.files[name] = true
	}
	return v, err
}

func (d *smallDisk) Delete(ctx context.Context, v remote.Version) (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err = d.Memory.Delete(ctx, v); err == nil {
		delete(d.files, v.Name)
	}
	return err
}

// backupOf adds a snapshot of a source that shares nothing with the others.
func (w *world) backupOf(source byte) *modelSnapshot {
	s := w.backup()
	s.segments, s.source.id[0] = s.segments[:1], source
	return s
}

// wholeSources returns those of which the destination has a whole snapshot. It shares no code with the rule.
func (w *world) wholeSources() map[sourceID]bool {
	all, intact := map[sourceID]bool{}, w.intact()
	lacks := func(o layout.Object) bool { _, has := intact[o]; return !has }
	for _, s := range w.snapshots {
		isTorn := slices.ContainsFunc(s.segments, func(id ident.CID) bool { return slices.ContainsFunc(segment{ID: id, Rows: 2}.shards(), lacks) })
		if !isTorn && !lacks(w.entries[s.height-1]) {
			all[s.source] = true
		}
	}
	return all
}

func (w *world) runFull() {
	w.t.Helper()
	if _, err := w.run(Weekly); !IsFull(err) || !w.record.Full {
		w.t.Fatalf("the disk should be full: %v, %+v", err, w.record.Copy)
	}
}

func TestFullDiskGetsItsRoomBack(t *testing.T) {
	for name, hasSpares := range map[string]bool{"parity makes room for the release": true, "not a byte is left": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, false)
			w.backupOf(0)
			films := []*modelSnapshot{w.backupOf(0), w.backupOf(0), w.backupOf(0), w.backupOf(0), w.backupOf(0), w.backupOf(0)}
			if w.mustRun(Weekly); !hasSpares {
				w.dropSpares()
			}
			w.fill(0)
			w.backupOf(0)
			for _, film := range films {
				w.forget(film)
			}
			w.after(trashTime).runFull()
			if arrived := len(w.versions(layout.LedgerOf(w.vault) + "release/")); (arrived == len(films)) != hasSpares {
				t.Errorf("%d releases have arrived", arrived)
			}
			if w.after(60*day - time.Second).runFull(); !w.hasSegmentOf(films[0]) {
				t.Fatal("deleted too early")
			}
			w.after(time.Second).run(Weekly) // the spares may still not fit
			if w.hasSegmentOf(films[0]) || !w.record.Complete.Equal(w.now) {
				t.Errorf("after 60 days: %+v", w.record.Copy)
			}
		})
	}
}

func TestFullHomeIsNoFullCopy(t *testing.T) {
	w := newWorld(t, 1, false)
	old := w.backupOf(0)
	w.backupOf(0)
	w.mustRun(Weekly)
	w.forget(old)
	w.backupOf(0)
	before, m := len(w.versions("")), w.after(trashTime).mirror()
	m.persist = func(destination.Record, *inventory) error { return syscall.ENOSPC }
	err := m.update(t.Context(), Weekly)
	if !errors.Is(err, syscall.ENOSPC) || IsFull(err) || m.record.Full {
		t.Errorf("%v, %+v", err, m.record.Copy)
	}
	if left := len(w.versions("")); left != before {
		t.Errorf("%d of %d objects are left", left, before)
	}
}

// dropSpares leaves the copy and its inventory as a release without spares does.
func (w *world) dropSpares() {
	for _, v := range w.versions("spare/") {
		w.bucket.Lose(v)
	}
	inv := decodeInventory(w.inventory, w.vault)
	inv.Spares = false
	for o := range inv.all() {
		if o.Spare {
			inv.remove(o)
		}
	}
	w.inventory, _ = inv.encode()
}

// The invariants: a run deletes no shard before the 60 days, no source loses its last whole snapshot, and what has
// waited for long is gone unless it is such a snapshot.
func TestYearsOnASmallDisk(t *testing.T) {
	effort.Slow(t)
	fullRuns, deleted := 0, 0
	for i := range 2 * *stories {
		t.Run(fmt.Sprint("story ", i), func(t *testing.T) {
			s := &story{world: newWorld(t, seeded.Seed(t)+uint64(i), false), learnt: map[ident.CID]time.Time{}}
			disk := s.fill(20 + s.random.IntN(150))
			s.bucket.Before = func(r remotetest.Request, name string) error {
				if _, o, _ := layout.Parse(name); r != remotetest.Delete || o.IsParity() && !s.isNeeded(o.ID) {
					return nil
				}
				return s.watch(r, name)
			}
			for range 40 {
				if s.chance(10) {
					disk.room += s.random.IntN(80) - 20
				}
				if s.stepOnSmallDisk(); s.record.Full {
					fullRuns++
				}
			}
			s.checkOnlyLastWholeIsLeft()
			deleted += s.deleted
		})
	}
	if fullRuns == 0 || deleted == 0 {
		t.Errorf("%d runs on a full disk, and %d deletions", fullRuns, deleted)
	}
}

func (s *story) isNeeded(id ident.CID) bool {
	_, needed := s.needed()[id]
	return needed
}

const modelSources = 3

func (s *story) stepOnSmallDisk() {
	s.after(time.Duration(1+s.random.IntN(40)) * day)
	newest := s.backupOf(byte(s.random.IntN(modelSources)))
	for _, old := range s.live() {
		if old != newest && old.source == newest.source && !s.chance(4) {
			s.forget(old)
		}
	}
	if s.chance(12) {
		s.inventory = nil
	}
	before := s.wholeSources()
	s.noteFinal()
	if s.chance(6) {
		s.runKilled(s.random.IntN(20))
	} else if _, err := s.run(Weekly); err != nil && !IsFull(err) {
		s.t.Fatal(err)
	}
	after := s.wholeSources()
	for source := range before {
		if !after[source] {
			s.t.Fatalf("on %s, source %d has lost its last whole snapshot", s.now, source.id[0])
		}
	}
}

func (s *story) checkOnlyLastWholeIsLeft() {
	for range 5 {
		s.after(61 * day)
		s.noteFinal()
		s.run(Weekly)
	}
	left := map[ident.CID]bool{}
	for _, v := range s.versions(layout.ShardsOf(s.vault)) {
		if _, o, _ := layout.Parse(v.Name); !s.learnt[o.ID].IsZero() {
			left[o.ID] = true
		}
	}
	if len(left) > modelSources || len(left) > 0 && !s.record.Full {
		s.t.Errorf("%d released segments are left; full: %t", len(left), s.record.Full)
	}
}

func TestOnlyTheOwnerEndsTheSixtyDays(t *testing.T) {
	w := newWorld(t, 1, false)
	last := w.backupOf(0)
	w.mustRun(Weekly)
	w.fill(0)
	next := w.backupOf(0)
	w.forget(last)
	for range 4 {
		w.after(50 * day).runFull()
	}
	declined := errors.New("declined")
	for kit, want := range map[claim]error{{}: ErrNotOwner, {isOwn: true}: declined} {
		if err := w.mirror().free(t.Context(), kit, func(Surplus) error { return declined }); !errors.Is(err, want) || !w.hasSegmentOf(last) {
			t.Fatalf("%v, want %v", err, want)
		}
	}
	must(t, w.mirror().free(t.Context(), claim{isOwn: true}, func(s Surplus) error {
		if len(s.Snapshots) != 1 || !s.Snapshots[0].IsLast || s.Objects != 4 || !w.hasSegmentOf(last) {
			t.Errorf("shown: %+v", s)
		}
		return nil
	}))
	if w.run(Weekly); w.hasSegmentOf(last) || !w.hasSegmentOf(next) {
		t.Error("the room has not gone to the new snapshot")
	}
}

func TestOwnerFreesNeitherLockedDataNorTheTrash(t *testing.T) {
	for locked, wait := range map[bool]time.Duration{true: trashTime, false: trashTime - time.Second} {
		w := copied(t, locked)
		s := w.lone()
		w.mustRun(Weekly)
		w.forget(s)
		w.after(wait).bucket.Requests()
		must(t, w.mirror().free(t.Context(), claim{isOwn: true}, func(s Surplus) error {
			if !s.IsEmpty() || (s.LockedBytes > 0) != locked {
				t.Errorf("locked %t: %+v", locked, s)
			}
			return nil
		}))
		if n := w.bucket.Requests()[remotetest.Delete]; n > 0 {
			t.Errorf("locked %t: %d deletions", locked, n)
		}
	}
}

func TestOnlyAFullReadEndsTheAlarmAboutDamage(t *testing.T) {
	effort.Slow(t)
	bucket, err := remote.ParseAddress("s3:https://provider.invalid/copy")
	must(t, err)
	folder, err := remote.ParseAddress(t.TempDir())
	must(t, err)
	for _, address := range []remote.Address{bucket, folder} {
		w := newWorld(t, 1, false)
		w.record.Address = address
		for range sampled {
			w.backupOf(0)
		}
		w.mustRun(Weekly)
		shards := w.versions(layout.ShardsOf(w.vault))
		for _, v := range shards[:40] {
			w.bucket.Rot(v)
		}
		if tally := w.mustRun(Samples); tally.OnlySampled != address.IsBucket() || (w.record.Harm.Damaged < 40) != address.IsBucket() {
			t.Fatalf("%+v, %+v", tally, w.record.Harm)
		}
		if address.IsBucket() {
			if tally := w.mustRun(Samples); w.record.Harm.Damaged == 0 || tally.Sampled > 3*sampled {
				t.Fatalf("samples have ended the alarm, or have read all: %+v", tally)
			}
			w.mustRun(Wholly)
			if w.record.Harm.Damaged == 0 {
				t.Fatal("the read that has found the rest has ended the alarm")
			}
			w.checkKept(w.promised()) // so no second one is needed
			w.mustRun(Samples)
		} else {
			w.after(7 * day).mustRun(Weekly)
		}
		if w.checkKept(w.promised()); w.record.Harm != (destination.Harm{}) {
			t.Errorf("after a full read: %+v", w.record.Harm)
		}
	}
}

func TestEarlierCopyGainsSparesAtItsNextRun(t *testing.T) {
	w := copied(t, true)
	w.dropSpares()
	if tally := w.after(time.Hour).mustRun(Weekly); 2*tally.Sent != w.record.Objects || w.record.Harm != (destination.Harm{}) {
		t.Errorf("%+v, %+v", tally, w.record.Copy)
	}
	w.checkKept(w.promised())
}
