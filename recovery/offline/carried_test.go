//go:build slow

package offline

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
)

// Each lane has backups at the seconds 10 and 20, and then a rewrite that replaces one of them.
func TestRewriteKeepsThePlaceOfItsOriginal(t *testing.T) {
	for name, c := range map[string]struct {
		absent, original int64   // entries before the first; which backup is rewritten
		failed           []int64 // seconds of backups that left only their metadata
	}{
		"newest, after failed backups": {original: 2, failed: []int64{1, 2}},
		"older, after failed backups":  {original: 1, failed: []int64{1, 2}},
		"newest, after absent entries": {original: 2, absent: 1},
		"older, after absent entries":  {original: 1, absent: 1},
	} {
		t.Run(name, func(t *testing.T) {
			v := &Vault{entries: map[ident.CID]*entry{}, devices: map[ident.PublicKey]*device{{}: {}}}
			id := func(n int64) ident.CID { return ident.SumDagCBOR([]byte{byte(n)}) }
			at := func(second int64) snapshot.Snapshot {
				return snapshot.Snapshot{End: snapshot.TimeOf(time.Unix(second, 0))}
			}
			rewrite := at(10 * c.original)
			rewrite.Carried = &snapshot.Carried{From: id(c.original).Hex(), Time: rewrite.End, Height: c.absent + c.original, Rewrites: 1}
			for i, info := range []snapshot.Snapshot{at(10), at(20), rewrite} {
				n := int64(i + 1)
				made := time.Unix(10*n, 0)
				v.entries[id(n)] = &entry{Entry: ledger.Entry{Height: c.absent + n, Clock: ledger.Millis(made)}, time: made, info: &info}
			}
			var orphans []orphan
			for _, second := range c.failed {
				o := orphan{id(second), at(second)}
				o.info.Parent = id(1) // unsigned entries have a zero CID, which no parent must match
				orphans = append(orphans, o)
			}
			v.order(orphans, nil)
			kept := v.where(func(s Snapshot) bool { return s.counts() && s.Height != c.absent+c.original })
			if got := catalog.HostsOf(kept).Snapshots()[0].Info.End; got != at(20).End {
				t.Errorf("chose the backup of second %d", got.Time().Unix())
			}
		})
	}
}

func TestCarriedHidesNoLostSnapshot(t *testing.T) {
	var lost, later Snapshot
	lost.Link.CID, later.Link.Entry.Height = ident.SumDagCBOR(nil), 1
	for from, want := range map[string]bool{lost.ID(): true, "an older one": false} {
		if later.Info.Carried = (&snapshot.Carried{From: from}); later.replaces(lost) != want {
			t.Errorf("carried from %s: replaces is not %v", from, want)
		}
	}
	if later.Info.Carried = (&snapshot.Carried{From: lost.ID(), Rewrites: 1}); later.replaces(lost) {
		t.Error("a rewrite hides the loss of its original")
	}
}

func entryID(height int64) ident.CID { return ident.SumDagCBOR([]byte{byte(height)}) }

// backupAt describes a backup that ends just before the entry of that height is made.
func backupAt(height int64) snapshot.Snapshot {
	return snapshot.Snapshot{End: snapshot.TimeOf(time.Unix(10*height-1, 0))}
}

func carriedFrom(height, rewrites int64) snapshot.Snapshot {
	s := backupAt(height)
	s.Carried = &snapshot.Carried{From: entryID(height).Hex(), Time: s.End, Height: height, Rewrites: rewrites}
	return s
}

// laneOf orders entries, given by height, and orphans.
func laneOf(entries map[int64]snapshot.Snapshot, loose ...snapshot.Snapshot) *Vault {
	v := &Vault{entries: map[ident.CID]*entry{}, devices: map[ident.PublicKey]*device{{}: {}}}
	for height, info := range entries {
		made := time.Unix(10*height, 0)
		v.entries[entryID(height)] = &entry{Entry: ledger.Entry{Height: height, Clock: ledger.Millis(made)}, time: made, info: &info}
	}
	var orphans []orphan
	for i, info := range loose {
		orphans = append(orphans, orphan{entryID(int64(100 + i)), info})
	}
	v.order(orphans, nil)
	return v
}

func chosen(v *Vault) catalog.Snapshot {
	return catalog.HostsOf(v.where(Snapshot.counts)).Snapshots()[0]
}

func TestCarriedKeepsThePlaceOfAnAbsentOriginal(t *testing.T) {
	v := laneOf(map[int64]snapshot.Snapshot{1: backupAt(1), 3: carriedFrom(1, 1), 4: carriedFrom(2, 0)})
	if got := chosen(v).Info.End; got != backupAt(2).End {
		t.Errorf("chose the backup of second %d", got[0])
	}
}

func TestCarriedOrphanFillsOnlyTheGapAfterItsParent(t *testing.T) {
	for parent, gaps := range map[int64]int{1: 0, 3: 1, 4: 1} {
		s := carriedFrom(min(parent, 3), 1)
		s.Parent = entryID(parent)
		if v := laneOf(map[int64]snapshot.Snapshot{1: backupAt(1), 3: backupAt(3)}, s); v.Findings.Gaps != gaps {
			t.Errorf("made after entry %d: %d gaps, want %d", parent, v.Findings.Gaps, gaps)
		}
	}
}

func TestOriginalIsPreferredWithoutItsEntry(t *testing.T) {
	if got := chosen(laneOf(nil, carriedFrom(1, 2), carriedFrom(1, 1))).Rewrites(); got != 1 {
		t.Errorf("chose the one with %d rewrites", got)
	}
	for _, v := range []*Vault{laneOf(nil, carriedFrom(1, 1), backupAt(1)), laneOf(map[int64]snapshot.Snapshot{2: carriedFrom(1, 1)}, backupAt(1))} {
		if chosen(v).Info.Carried != nil {
			t.Error("chose the rewrite")
		}
	}
}

func TestCarriedReplacesWhatItsOriginalReplaces(t *testing.T) {
	for original, want := range map[int64]bool{1: false, 3: true} {
		at := map[int64]Snapshot{}
		for _, s := range laneOf(map[int64]snapshot.Snapshot{1: backupAt(1), 2: backupAt(2), 3: backupAt(3), 4: carriedFrom(original, 1)}).Snapshots {
			at[s.Height] = s
		}
		if at[4].replaces(at[2]) != want {
			t.Errorf("carried from entry %d: replaces entry 2 is not %v", original, want)
		}
	}
}

func TestCheckpointOfARewriteReplacesNothing(t *testing.T) {
	var lost, later Snapshot
	lost.Link.CID, lost.Link.Entry.Height = entryID(1), 1
	later.Link.CID, later.Link.Entry.Height = entryID(3), 3
	for _, original := range []int64{1, 2} {
		later.Info = carriedFrom(original, original-1)
		if !later.replaces(lost) {
			t.Errorf("the replacement of entry %d does not replace entry 1", original)
		}
		if later.Info.Partial, later.Info.Carried.Unfinished = true, true; later.replaces(lost) {
			t.Errorf("a checkpoint of the rewrite of entry %d replaces entry 1", original)
		}
	}
}
