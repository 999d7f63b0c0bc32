package offline

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/catalog"
	"holdfast/vault/snapshot"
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
			rewrite.Carried = &snapshot.Carried{Time: rewrite.End, Height: c.absent + c.original, Rewrites: 1}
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
}
