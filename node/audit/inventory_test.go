package audit

import (
	"testing"
	"time"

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
