package audit

import (
	"testing"

	"holdfast/ledger"
)

// A holder that has failed can prove every shard, and stay failed by giving no inventory. Those
// proofs must not cover for what it drops later.
func TestOldProofsHideNoSecondLoss(t *testing.T) {
	const segments = 1000
	for name, c := range map[string]struct {
		way           string
		dropped, lost int64
	}{
		"admitted":     {"it admits what it is asked for", 900, 800},
		"excused":      {"it cannot tell now", 900, 800},
		"wrong bytes":  {"it sends other bytes", 900, 800},
		"a small loss": {"it admits what it is asked for", 10, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4, 1, segments, 1<<20)
			w.round()
			h, m := w.holders[3], w.members[0]
			at := place{w.vault.ID, h.key.Public()}
			m.board.holders[at].Whole.Failed = ledger.Millis(w.now)
			must(t, m.board.show(at, h.any(segments)))
			h.endless = true
			h.lose(h.any(1)...) // so that its inventory has to be listed
			ways[c.way](h, h.any(int(c.dropped)))
			w.rounds(3)
			if got := w.of(m, h); got.FailedSince.IsZero() || got.Missing < c.lost || c.lost == 0 && got.Missing > c.dropped+1 {
				t.Errorf("%+v", got)
			}
		})
	}
}

// Nor may new proofs of its large shards cover for the small ones that it drops.
func TestOldProofsHideNoLossOfSmallShards(t *testing.T) {
	w, h, small, large := unevenWorld(t)
	m := w.members[0]
	at := place{w.vault.ID, h.key.Public()}
	m.board.holders[at].Whole.Failed = ledger.Millis(w.now)
	must(t, m.board.show(at, h.any(len(small)+len(large))))
	h.endless = true
	h.lose(small[len(small)-1], small[len(small)-9], small[len(small)-17]) // so that its inventory has to be listed
	gone := small[:len(small)*3/5]
	h.drop(gone...)
	w.rounds(8)
	if got := w.of(m, h); got.FailedSince.IsZero() || got.Missing < int64(len(gone)) {
		t.Errorf("%d are gone: %+v", len(gone), got)
	}
}
