//go:build slow

package offsite

import (
	"errors"
	"maps"
	"slices"
	"syscall"
	"testing"
	"time"

	"holdfast/erasure/parity"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/vault/object"
)

// copied returns a world with some backups and a complete copy.
func copied(t *testing.T, locked bool) *world {
	w := newWorld(t, 1, locked)
	for range 5 {
		w.backup()
	}
	w.mustRun(Weekly)
	w.bucket.Requests()
	return w
}

func (w *world) after(d time.Duration) *world {
	w.now = w.now.Add(d)
	return w
}

func (w *world) hasSegmentOf(s *modelSnapshot) bool {
	_, present := w.intact()[layout.Object{Kind: layout.Shard, ID: s.segments[0]}]
	return present
}

// lone adds a snapshot whose segment no other needs.
func (w *world) lone() *modelSnapshot {
	s := w.backup()
	w.backup().segments = w.snapshots[len(w.snapshots)-1].segments[:1]
	return s
}

func TestRequestsFollowWhatIsNew(t *testing.T) {
	w := copied(t, true)
	w.after(day).mustRun(Weekly)
	if got := w.bucket.Requests(); !maps.Equal(got, map[remotetest.Request]int{remotetest.Get: 4}) {
		t.Errorf("with nothing new: %v", got)
	}
	w.backup()
	w.after(day).mustRun(Weekly)
	if got := w.bucket.Requests(); !maps.Equal(got, map[remotetest.Request]int{remotetest.Get: 4, remotetest.Put: 6}) {
		t.Errorf("with one segment, its entry and their spares: %v", got)
	}
	var renewed int64
	for range 60 {
		renewed += w.after(day).mustRun(Weekly).Renewed
	}
	if lists := w.bucket.Requests()[remotetest.List]; renewed != 2*w.record.Objects || lists != 4*8 {
		t.Errorf("in 60 days, %d renewals of %d objects, and %d listings of four folders", renewed, w.record.Objects, lists)
	}
}

func TestEntriesFollowTheirDataInOrder(t *testing.T) {
	w := newWorld(t, 1, true)
	w.forget(w.lone())
	for range 20 {
		w.backup()
	}
	var kinds []layout.Kind
	var entries []layout.Object
	w.bucket.Before = func(r remotetest.Request, name string) error {
		if _, o, _ := layout.Parse(name); r == remotetest.Put && !o.Spare {
			if kinds = append(kinds, o.Kind); o.Kind == layout.Entry {
				entries = append(entries, o)
			}
		}
		return nil
	}
	w.mustRun(Weekly)
	first := []layout.Kind{layout.Charter, layout.Shard, layout.Entry, layout.Release}
	if want := append(first, slices.Repeat([]layout.Kind{layout.Shard, layout.Entry}, 20)...); !slices.Equal(slices.Compact(kinds), want) || !slices.Equal(entries, w.entries) {
		t.Errorf("the kinds came as %v, and the entries as %v", kinds, entries)
	}
}

func TestKilledRunSendsNothingTwice(t *testing.T) {
	for requests := range 20 {
		w := newWorld(t, 1, true)
		for range 5 {
			w.backup()
		}
		if w.runKilled(requests); w.killed.Load() && w.record.IsComplete() {
			t.Fatalf("killed after %d requests, the copy counts as complete", requests)
		}
		w.mustRun(Weekly)
		w.checkKept(w.promised())
		if got := len(w.versions("")); got != len(w.promised()) || w.record.Harm != (destination.Harm{}) {
			t.Fatalf("killed after %d requests: %d versions of %d objects, and %+v", requests, got, len(w.promised()), w.record.Harm)
		}
	}
}

func TestHarmIsFoundAndMended(t *testing.T) {
	shard := func(w *world) remote.Version { return w.versions(layout.ShardsOf(w.vault))[0] }
	put := func(w *world, name string, content []byte) {
		_, err := w.bucket.Put(t.Context(), name, content, time.Time{})
		must(t, err)
	}
	for name, c := range map[string]struct {
		locked bool
		harm   func(*world)
		want   destination.Harm
	}{
		"a lost shard":            {true, func(w *world) { w.bucket.Lose(shard(w)) }, destination.Harm{Missing: 1}},
		"a rotten shard":          {true, func(w *world) { w.bucket.Rot(shard(w)) }, destination.Harm{Damaged: 1}},
		"a rotten file":           {false, func(w *world) { w.bucket.Rot(shard(w)) }, destination.Harm{Damaged: 1}},
		"a rotten entry":          {true, func(w *world) { w.bucket.Rot(w.versions(layout.Ledgers)[1]) }, destination.Harm{Damaged: 1}},
		"a rotten parity file":    {false, func(w *world) { w.bucket.Rot(w.versions(parity.Folder)[0]) }, destination.Harm{Damaged: 1}},
		"a lost spare":            {true, func(w *world) { w.bucket.Lose(w.versions("spare/ledger/")[0]) }, destination.Harm{Missing: 1}},
		"a file that is cut":      {false, func(w *world) { put(w, shard(w).Name, []byte("hf")) }, destination.Harm{Damaged: 1}},
		"a junk version":          {true, func(w *world) { put(w, shard(w).Name, []byte("junk")) }, destination.Harm{Foreign: 1}},
		"a delete marker":         {true, func(w *world) { w.bucket.Delete(t.Context(), remote.Version{Name: shard(w).Name}) }, destination.Harm{Foreign: 1}},
		"a name that is no one's": {true, func(w *world) { put(w, layout.ShardsOf(w.vault)+"x", []byte("junk")) }, destination.Harm{}},
	} {
		t.Run(name, func(t *testing.T) {
			w := copied(t, c.locked)
			c.harm(w)
			for _, wait := range []time.Duration{7 * day, day} { // the alarm outlasts the run that mends
				if w.after(wait).mustRun(Weekly); w.record.Harm != c.want {
					t.Fatalf("found %+v, want %+v", w.record.Harm, c.want)
				}
			}
			w.checkKept(w.promised())
			if w.mustRun(Samples); w.record.Harm != (destination.Harm{}) {
				t.Errorf("the next verification finds %+v", w.record.Harm)
			}
		})
	}
}

func TestWipedCopyIsNoticedAtOnce(t *testing.T) {
	w := copied(t, false)
	all := w.versions("")
	for _, v := range all {
		w.bucket.Lose(v)
	}
	w.bucket.Before = func(r remotetest.Request, _ string) error {
		if r == remotetest.Put {
			return syscall.ENOSPC
		}
		return nil
	}
	if _, err := w.after(time.Hour).run(Weekly); !errors.Is(err, syscall.ENOSPC) || w.record.IsComplete() || w.record.Harm.Missing != len(all) {
		t.Errorf("%v, and the record says %+v", err, w.record.Copy)
	}
}

func TestLocksThatTheProviderDropsAreFound(t *testing.T) {
	w := copied(t, true)
	inv := decodeInventory(w.inventory, w.vault)
	inv.changeAll(func(_ layout.Object, it *item) {
		it.Locked = it.Locked.Add(100 * day) // as the provider has confirmed, and not done
	})
	w.inventory, _ = inv.encode()
	if w.after(45 * day).mustRun(Weekly); w.record.Harm.Unlocked == 0 {
		t.Error("no alarm")
	}
	w.checkKept(w.promised())
}

func TestPlantedJunkIsNotTakenForTheObject(t *testing.T) {
	w := copied(t, true)
	o := layout.Object{Kind: layout.Shard, ID: w.backup().segments[0]}
	_, err := w.bucket.Put(t.Context(), o.Name(w.vault), make([]byte, len(w.content(o))), w.now.Add(400*day))
	must(t, err)
	w.mustRun(Samples)
	w.checkKept(w.promised())
}

func TestWhatIsMerelyAbsentStaysLocked(t *testing.T) {
	w := copied(t, true)
	all := w.promised()
	w.hidden = 3
	for range 10 {
		w.after(40 * day).mustRun(Weekly)
	}
	for o := range all {
		all[o] = w.now.Add(60 * day)
	}
	w.checkKept(all)
}

func TestLocksAreRenewedWhileTheVaultIsAway(t *testing.T) {
	w := copied(t, true)
	complete := w.record.Complete
	w.away = true
	for range 5 {
		if _, err := w.after(50 * day).run(Weekly); !errors.Is(err, ErrVault) {
			t.Fatal(err)
		}
	}
	if w.checkKept(w.promised()); !w.record.Complete.Equal(complete) || !w.record.IsLocked(w.now.Add(60*day)) {
		t.Errorf("the record says %+v", w.record.Copy)
	}
}

func TestTrashStaysLockedWithoutAnInventory(t *testing.T) {
	w := copied(t, true)
	s := w.lone()
	w.mustRun(Weekly)
	r := w.after(50 * day).forget(s)
	w.inventory = nil
	w.mustRun(Weekly)
	r.undo()
	if until := w.intact()[layout.Object{Kind: layout.Shard, ID: s.segments[0]}]; until.Before(w.now.Add(60 * day)) {
		t.Errorf("on %s it is locked until %s", w.now, until)
	}
}

// A disk that comes back after a year learns of a release only then.
func TestReleasedDataWaitsFromWhenTheDestinationLearnt(t *testing.T) {
	w := copied(t, false)
	s := w.lone()
	w.mustRun(Weekly)
	w.forget(s)
	for _, wait := range []time.Duration{365 * day, 60*day - time.Second} {
		if w.after(wait).mustRun(Weekly); !w.hasSegmentOf(s) {
			t.Fatal("deleted too early")
		}
	}
	w.doubts = true
	if w.after(time.Second).mustRun(Weekly); !w.hasSegmentOf(s) {
		t.Fatal("deleted while the members doubt their clocks")
	}
	w.doubts = false
	if w.mustRun(Weekly); w.hasSegmentOf(s) {
		t.Fatal("not deleted")
	}
}

func TestSegmentThatTheVaultLacksStopsNoOther(t *testing.T) {
	for cause, entriesFollow := range map[error]bool{object.ErrLost: true, object.ErrOutOfReach: false} {
		w := copied(t, true)
		complete := w.record.Complete
		w.unread[w.backup().segments[0]] = cause
		other := w.backup()
		_, err := w.after(day).run(Weekly)
		_, hasEntry := w.intact()[w.entries[len(w.entries)-1]]
		if !errors.Is(err, cause) || !w.hasSegmentOf(other) || hasEntry != entriesFollow || !w.record.Complete.Equal(complete) {
			t.Errorf("%v: %v; the entry was copied: %t; %+v", cause, err, hasEntry, w.record.Copy)
		}
	}
}

func TestDamagedInventoryIsEmpty(t *testing.T) {
	w := copied(t, true)
	if inv := decodeInventory(w.inventory, w.vault); inv.count() != len(w.promised()) || !inv.Listed {
		t.Fatalf("%d items", inv.count())
	}
	for at := 0; at < len(w.inventory); at += 13 {
		file := slices.Clone(w.inventory)
		file[at] ^= 1
		if decodeInventory(file, w.vault).count()+decodeInventory(file[:at], w.vault).count() > 0 {
			t.Fatalf("byte %d does not matter", at)
		}
	}
	if inv := decodeInventory(w.inventory, w.entries[0].ID); inv.count() > 0 || inv.Listed {
		t.Error("another vault takes it")
	}
}
