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
