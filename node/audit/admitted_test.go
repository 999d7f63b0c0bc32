package audit

import (
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// A holder that keeps a tenth must not pass as healthy by having its inventory agree with each failed
// challenge, so that every loss that is drawn is a known one.
func TestLateAdmissionsHideNoLoss(t *testing.T) {
	const segments, dropped = 1000, 900
	for name, before := range map[string]func(h *holder, gone []custody.Shard, round int){
		"it stops listing what it was asked for": func(*holder, []custody.Shard, int) {},
		"it admits all in one inventory, and gives no other": func(h *holder, gone []custody.Shard, round int) {
			clear(h.claims)
			if h.endless = round > 0; h.endless {
				h.drop(gone...)
			}
		},
		"it admits each half in turn": func(h *holder, gone []custody.Shard, round int) {
			clear(h.claims)
			h.drop(gone[round%2*dropped/2:][:dropped/2]...)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 2, 1, segments, 1<<20)
			w.round()
			h, m := w.holders[1], w.members[0]
			gone := h.any(dropped)
			h.drop(gone...)
			h.lazy = true
			for round := range 4 {
				before(h, gone, round)
				w.round()
			}
			if got := w.of(m, h); got.Missing < dropped {
				t.Errorf("%+v", got)
			}
		})
	}
}

// A holder that admits a large loss unasked loses only those shards, and may be given them again.
func TestAdmittedLossFailsNoHolder(t *testing.T) {
	const segments = 1000
	for _, lost := range []int{300, 900, 999} {
		w := newWorld(t, 2, 1, segments, 1<<20)
		w.round()
		h, m := w.holders[1], w.members[0]
		h.lose(h.any(lost)...)
		m.board.holders[place{w.vault.ID, h.key.Public()}].Hurry = true
		w.rounds(3)
		if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != int64(lost) {
			t.Errorf("%d are lost: %+v", lost, got)
		}
	}
}

// A failed holder gets no shards, and may be the only place for those that it has lost. It must be able
// to prove what it has left, however little that is.
func TestFailedHolderProvesASmallRest(t *testing.T) {
	const segments = 300
	w := newWorld(t, 2, 1, segments, 8<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	all := h.any(segments)
	h.drop(all...)
	w.place(ident.SumDagCBOR([]byte("a small backup")), 1<<10)
	w.rounds(2)
	if got := w.of(m, h); got.State != ledger.HolderFailed {
		t.Fatalf("%+v", got)
	}
	clear(h.claims)
	w.pass(12 * time.Hour)
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != segments {
		t.Errorf("%+v", got)
	}
}
