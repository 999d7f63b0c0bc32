package audit

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// All shards of a disk that was declared lost are found within the grace, also if the holder has more
// than it lists in one round.
func TestLostDiskIsFoundByInventory(t *testing.T) {
	for name, budget := range map[string]int{"in one round": 0, "in several": 30} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 2, 1, 600, 1<<20)
			w.round()
			h, m := w.holders[1], w.members[0]
			h.budget = budget
			var disk []custody.Shard
			for i, s := range h.any(600) {
				if i%8 == 0 {
					disk = append(disk, s)
				}
			}
			h.lose(disk...)
			m.board.holders[place{w.vault.ID, h.key.Public()}].Hurry = true
			began := w.now
			w.pass(24 * time.Hour)
			if got := m.missing(w, h); len(got) != len(disk) {
				t.Errorf("%d of %d lost shards are found", len(got), len(disk))
			}
			if whole := w.of(m, h).Proof.After(began); whole != (budget == 0) {
				t.Errorf("the inventory counts as compared: %v", whole)
			}
		})
	}
}

// A failed holder gets no shards, and may be the only place for those that it has lost. Until then its
// buckets differ, so it must recover also if it never lists them all in one round.
func TestLargeHolderRecoversFromALostDisk(t *testing.T) {
	const segments, lost = 600, 450
	w := newWorld(t, 2, 1, segments, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	h.budget, m.auditor.Samples = 20, 1200
	shards := h.any(segments)
	w.random.Shuffle(segments, func(i, j int) { shards[i], shards[j] = shards[j], shards[i] })
	h.lose(shards[:lost]...)
	w.rounds(2)
	if got := w.of(m, h); got.State != ledger.HolderFailed {
		t.Fatalf("%+v", got)
	}
	w.pass(48 * time.Hour)
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != lost {
		t.Errorf("%+v", got)
	}
}
