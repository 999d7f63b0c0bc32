package audit

import (
	"testing"
	"time"

	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/p2p/rpc"
)

// What is asked of one shard is what the lists of missing and proved ones say of it.
func TestLacksIsWhatTheListsSay(t *testing.T) {
	w := newWorld(t, 4, 2, 400, 1<<20)
	m, failed, some := w.members[0], w.holders[3], w.holders[2]
	w.pass(24 * time.Hour)
	some.lose(some.any(5)...)
	ways["it sends other bytes"](failed, failed.any(360))
	w.pass(24 * time.Hour)
	lost, proved := map[Shard]bool{}, m.board.Failed(w.vault.ID)
	for s := range m.board.Missing(w.vault.ID) {
		lost[Shard{Shard: s.Shard, Node: s.Node}] = !s.Mute
	}
	lacks := map[*holder]int{}
	for _, h := range w.holders {
		node := h.key.Public()
		for s := range w.vault.Map.All() {
			for i := range s.Held {
				at := custody.Shard{Segment: s.CID, Index: i}
				if !Holds(w.vault.Map, node, at) {
					continue
				}
				lacking, unproved := lost[Shard{Shard: at, Node: node}], proved[node] != nil && !proved[node][at]
				if a, b := m.board.Lacks(w.vault.ID, node, at), m.board.Unproved(w.vault.ID, node, at); a != lacking || b != unproved {
					t.Fatalf("%v: %v and %v, want %v and %v", at, a, b, lacking, unproved)
				}
				if lacking || unproved {
					lacks[h]++
				}
			}
		}
	}
	if lacks[some] == 0 || lacks[failed] < 350 || len(lacks) != 2 {
		t.Errorf("missing: %v", lacks)
	}
}

// Rounds that are far apart delay the finding that a holder is gone, but do not prevent it.
func TestGoneWithRoundsFarApart(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	m, h := w.members[0], w.holders[2]
	w.round()
	h.down = rpc.ErrTimeout
	for gaps := range 5 {
		w.now = w.now.Add(5 * DefaultEvery)
		w.round()
		if got := w.of(m, h); got.Down != time.Duration(gaps)*3*DefaultEvery || (got.State == ledger.HolderGone) != (gaps == 4) {
			t.Fatalf("after %d gaps: %+v", gaps, got)
		}
	}
}

// A failed holder that loses its last shards to others starts with none counted as proved.
func TestRelievedHolderHasShownNothing(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.round()
	b, at := w.members[0].board, place{w.vault.ID, w.holders[2].key.Public()}
	must(t, b.show(at, w.holders[2].any(3)))
	b.relieve(at.vault, nil)
	must(t, b.hideMoved(Vault{ID: at.vault, Map: custody.New()}))
	if got := b.holders[at].Whole; got != (whole{}) {
		t.Errorf("%+v", got)
	}
}

// A crash can leave proved shards on record for a holder that has not failed. They do not count
// when it fails later.
func TestFailedHolderStartsWithNothingShown(t *testing.T) {
	w := newWorld(t, 4, 1, 40, 1<<20)
	w.round()
	b, at := w.members[0].board, place{w.vault.ID, w.holders[2].key.Public()}
	must(t, b.show(at, w.holders[2].any(3)))
	for range 2 {
		w.now = w.now.Add(DefaultEvery)
		must(t, b.weigh(&visit{at: at}, 0, lacksMost, 0))
	}
	if got := w.of(w.members[0], w.holders[2]); got.FailedSince.IsZero() || got.Missing != got.Shards {
		t.Errorf("%+v", got)
	}
}
