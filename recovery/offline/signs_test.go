//go:build slow

package offline

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/recovery/disks"
	"holdfast/store"
	"holdfast/store/disk"
)

func (w *wreck) wantSigns(want Signs, nodes ...int) {
	w.Helper()
	if c, err := w.open(nodes...).Newest(w.Context()); err != nil || c.Newer != want {
		w.Errorf("%+v, want %+v; %v", c.Newer, want, err)
	}
}

func TestSignsOfANewerSnapshot(t *testing.T) {
	w := newWreck(t)
	last := w.named(w.open(1, 2), newest)
	entry := "ledger/*/entry/" + last.ID() + "*"
	w.remove("ledger/*.db")
	w.each(entry, func(path string) { w.put(path, nil) })
	w.wantSigns(Signs{}, 1, 2) // its metadata stands for it
	w.each(w.shardsOf(last.meta), func(path string) {
		if !strings.HasPrefix(path, w.volume(1)) { // a parity row: the last data row alone would give the snapshot
			w.must(os.Remove(path))
		}
	})
	w.wantSigns(Signs{Entries: 1}, 2, 3)
	w.remove(entry)
	w.wantSigns(Signs{Segments: 1}, 1, 2, 3, 4)
}

func TestNothingAccountsForTwoEntries(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	last := w.named(v, newest)
	empty := func(id string) { w.each("ledger/*/entry/"+id+"*", func(path string) { w.put(path, nil) }) }
	w.remove("ledger/*.db", w.shardsOf(last.meta))
	for _, id := range v.digests("entry", ".cert") {
		if e, _ := v.readEntry(id); e != nil && e.Kind == ledger.KindEnrol && e.Height == 2 {
			empty(id.Hex())
		}
	}
	empty(last.ID())
	w.wantSigns(Signs{Entries: 1}, 1, 2)
	for _, s := range v.Snapshots {
		if s.Device == last.Device && s.Height == 1 {
			w.remove("ledger/*/entry/" + s.ID() + "*")
		}
	}
	w.wantSigns(Signs{Entries: 1}, 1, 2)
}

func TestWithoutEntries(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	deleted, last := w.named(v, released), w.named(v, ofSecond)
	w.remove("ledger/*.db", "ledger/*/entry")
	if v = w.open(1, 2); v.Findings.Unclaimed != 0 || !w.named(v, deleted.meta.Hex()).Released {
		t.Errorf("data is unclaimed, or a deleted snapshot counts: %+v", v.Findings)
	}
	w.remove(w.shardsOf(last.meta))
	if f := w.open(1, 2).Findings; f.Unclaimed != 1 {
		t.Errorf("data without its snapshot: %+v", f)
	}
}

func TestAllLedgersRuleOutANewerSnapshot(t *testing.T) {
	w := newWreck(t)
	w.stray(5) // a holder that is not a member
	w.wantSigns(Signs{Segments: 1}, 1, 2, 5)
	w.wantSigns(Signs{}, 1, 2, 3, 4, 5)
}

// stray gives a node a shard that no entry names.
func (w *wreck) stray(node int) string {
	path := disk.Raw(w.volume(node)).Shard(store.Key{Vault: w.cfg.Vault, Segment: ident.SumDagCBOR(nil)})
	w.put(path, nil)
	return path
}

func TestLeftoverOnAMembersDiskIsNoSign(t *testing.T) {
	w := newWreck(t)
	w.stray(1)
	w.wantSigns(Signs{}, 1, 2)
	w.wantSigns(Signs{}, 1, 2, 3)
	w.must(os.Remove(w.cfg.Disks.Volumes[0].Votes()))
	w.wantSigns(Signs{Segments: 1}, 1, 2, 3)
}

func TestLeftoverBeforeEveryDevicesSnapshotIsNoSign(t *testing.T) {
	w := newWreck(t)
	w.remove("ledger/*.db")
	at, path := w.named(w.open(1, 2), ofSecond).Link.Time, w.stray(1)
	for _, doubtful := range []time.Time{time.Unix(1, 0), at.Add(time.Millisecond)} {
		w.must(os.Chtimes(path, at, doubtful))
		w.wantSigns(Signs{Segments: 1}, 1, 2)
	}
	w.must(os.Chtimes(path, at, at.Add(-time.Millisecond)))
	w.wantSigns(Signs{}, 1, 2)
	_, err := w.cfg.Disks.CopyTo(t.Context(), w.volume(5), []ident.CID{w.cfg.Vault})
	w.must(err)
	w.wantSigns(Signs{}, 5)
}

func TestSpentBudgetCostsNoCertifiedSnapshot(t *testing.T) {
	w, spent := newWreck(t), ""
	w.flip("shards/*/*/*/*", func(p []byte) int { return len(p) / 2 })
	w.plant(make([]byte, 4<<20))
	w.remove("ledger/*.db")
	w.cfg.Budget = &disks.Budget{Now: time.Now, Spent: func(path string) { spent = path }}
	if c := w.wantNewest(w.open(1, 2), Certified); c.Newer.Segments != 1 || !strings.HasPrefix(spent, w.volume(1)) {
		t.Errorf("%+v, stopped at %q", c.Newer, spent)
	}
}

// The newest entry may have been in the bad block.
func TestDatabaseWithBadBlocksRulesOutNothing(t *testing.T) {
	w := newWreck(t)
	w.stray(1)
	w.put((&disks.Volume{Dir: w.volume(1)}).Votes()+".holes", nil) // as CopyTo marks it
	w.wantSigns(Signs{Segments: 1}, 1, 2)
}

func TestVolumeWithoutEntryFilesRulesOutNothing(t *testing.T) {
	w := newWreck(t)
	w.stray(1)
	w.must(os.RemoveAll(filepath.Join(w.volume(1), "ledger", w.cfg.Vault.Hex(), "entry")))
	w.wantSigns(Signs{Segments: 1}, 1, 2)
}

func TestCutDatabaseRulesOutNothing(t *testing.T) {
	w := newWreck(t)
	w.stray(1)
	path := (&disks.Volume{Dir: w.volume(1)}).Votes()
	p := bytes.TrimRight(w.read(path), "\x00")
	w.put(path, p[:len(p)-1])
	w.wantSigns(Signs{Segments: 1}, 1, 2)
}

// The disks have no ledger, and a host's only snapshot has lost the trees that would prove its device.
func TestDamagedSnapshotOfAnUnprovedDeviceIsASign(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	meta := w.named(v, ofSecond).meta
	start := disk.PayloadOffset(v.descriptor(meta))
	w.remove("ledger")
	w.wantSigns(Signs{}, 1, 2, 3, 4)
	w.each(w.shardsOf(meta), func(path string) {
		p := w.read(path)
		if !strings.HasSuffix(path, "1") { // the last data row has the sealed snapshot
			w.put(path, p[:start])
		}
	})
	w.wantSigns(Signs{Segments: 1}, 1, 2, 3, 4)
}

func TestUnreadableUndoIsASign(t *testing.T) {
	w := newWreck(t)
	v := w.open(1, 2)
	deleted := w.named(v, released)
	w.remove("ledger/*.db")
	for _, s := range v.Snapshots { // it becomes the newest of its source
		if s.Device == deleted.Device && s.Height > deleted.Height {
			w.remove("ledger/*/entry/"+s.ID()+"*", w.shardsOf(s.meta))
		}
	}
	w.wantSigns(Signs{}, 1, 2)
	w.each("ledger/*/release/*", func(path string) {
		if filepath.Ext(path) == "" {
			w.put(path+".undo", nil)
		}
	})
	w.wantSigns(Signs{Snapshots: 1}, 1, 2)
}

func TestUnreadableDeletionIsTold(t *testing.T) {
	for _, records := range []string{"", "ledger/*/release/*", "ledger/*/request/*"} {
		w := newWreck(t)
		if records != "" {
			w.each(records, func(path string) { w.put(path, []byte("torn")) })
		}
		if c, err := w.open(1, 2).Newest(t.Context()); err != nil || c.MaybeDeleted != (records != "") {
			t.Errorf("%q damaged: %v, %v", records, c.MaybeDeleted, err)
		}
	}
}

func TestCopyKeepsTheSignOfAnEntryThatDoesNotOpen(t *testing.T) {
	w := newWreck(t)
	last := w.named(w.open(1, 2), newest)
	w.remove("ledger/*.db", w.shardsOf(last.meta))
	broken := true
	set, err := disks.Find(t.Context(), disks.Config{From: []string{w.volume(1), w.volume(2)}, Warn: t.Logf, Open: func(path string) (disks.File, error) {
		if broken && strings.Contains(path, last.ID()) {
			return nil, syscall.EIO
		}
		return disks.OpenRegular(path)
	}})
	w.must(err)
	for _, want := range []Signs{{Entries: 1}, {}} {
		_, err = set.CopyTo(t.Context(), w.volume(5), []ident.CID{w.cfg.Vault})
		w.must(err)
		w.wantSigns(want, 5)
		broken = false
	}
}

func TestOnlyASureDeletionLeavesAnObjectOut(t *testing.T) {
	t.Parallel()
	v := &Vault{Snapshots: []Snapshot{{}, {Revoked: true}, {Released: true, MaybeUndone: true}, {Released: true}, {Abandoned: true, Proof: Signed}}}
	for i := range v.Snapshots {
		v.Snapshots[i].Info.Object = ident.SumRaw([]byte{byte(i)})
	}
	if got := v.Objects(); len(got) != 3 || got[2].Info.Object != v.Snapshots[2].Info.Object {
		t.Errorf("%d objects are taken, want the first three", len(got))
	}
}

func TestDisplacedSnapshotIsASignInACopy(t *testing.T) {
	t.Parallel()
	meta := ident.SumDagCBOR(nil)
	passed := []Snapshot{{Abandoned: true, Proof: Certified, meta: meta}, {Abandoned: true, Proof: Signed, meta: meta}}
	for offsite, want := range map[bool]Signs{false: {}, true: {Snapshots: 1}} {
		v := &Vault{cfg: Config{Offsite: offsite}}
		if got := v.signs(passed); got != want {
			t.Errorf("offsite %t: %+v, want %+v", offsite, got, want)
		}
	}
}
