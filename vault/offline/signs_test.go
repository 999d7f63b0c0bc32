package offline

import (
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
	"holdfast/vault/disks"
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

func TestAllLedgersRuleOutANewerSnapshot(t *testing.T) {
	w := newWreck(t)
	w.put(disk.Raw(w.volume(1)).Shard(store.Key{Vault: w.cfg.Vault, Segment: ident.SumDagCBOR(nil)}), nil)
	w.wantSigns(Signs{Segments: 1}, 1, 2)
	w.wantSigns(Signs{}, 1, 2, 3, 4)
}

func TestSpentBudgetCostsNoCertifiedSnapshot(t *testing.T) {
	w, spent := newWreck(t), ""
	w.flip("shards/*/*/*/*", func(p []byte) int { return len(p) / 2 })
	w.plant(make([]byte, 4<<20))
	w.cfg.Budget = &disks.Budget{Now: time.Now, Spent: func(path string) { spent = path }}
	if c := w.wantNewest(w.open(1, 2), Certified); c.Newer.Segments != 1 || !strings.HasPrefix(spent, w.volume(1)) {
		t.Errorf("%+v, stopped at %q", c.Newer, spent)
	}
}
