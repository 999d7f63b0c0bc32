package audit

import (
	"slices"
	"testing"
	"time"

	"holdfast/ledger/custody"
)

// A holder cannot earn another receipt by leaving shards out of one inventory and listing them in the
// next. It could else end every finding before a steward acts on it.
func TestListingAgainRenewsNoReceipt(t *testing.T) {
	const segments = 40
	for _, dropped := range []int{1, segments} {
		w := newWorld(t, 2, 1, segments, 1<<20)
		w.round()
		h, m := w.holders[1], w.members[0]
		gone := h.any(dropped)
		promise := func() {
			w.now = w.now.Add(time.Second)
			must(t, m.board.Promised(w.vault.ID, h.key.Public(), w.now, gone...))
		}
		admit := func() {
			clear(h.claims)
			h.lose(gone...)
			w.round()
		}
		m.board.holders[place{w.vault.ID, h.key.Public()}].Hurry = true
		admit()
		promise()

		h.busy = true // only its inventory speaks of them
		admit()
		h.busy = false
		h.drop(gone...)
		w.round()

		admit()
		promise()
		if got := w.of(m, h); got.Missing != int64(dropped) {
			t.Errorf("%d are dropped: %+v", dropped, got)
		}
	}
}

// A large holder's listings all break off. What it left out of one and lists in the next does not
// become missing when the doubt is overdue; what it still leaves out does.
func TestBrokenOffListingsEndDoubts(t *testing.T) {
	const segments = 60
	w := newWorld(t, 2, 1, segments, 1<<20)
	w.round()
	h, m := w.holders[1], w.members[0]
	all := h.any(segments)
	for _, s := range all { // it has more than it must, so that its buckets differ
		h.shards[custody.Shard{Segment: s.Segment, Index: 1 - s.Index}] = 1 << 20
	}
	v := m.board.holders[place{w.vault.ID, h.key.Public()}]
	h.budget, m.auditor.Samples, v.Hurry = 20, 0, true
	gone, back := all[:1], all[1:10]
	h.lose(all[:10]...)
	w.round()
	if !anyDoubts(w, h) {
		t.Fatal("the listing raised no doubt")
	}
	for _, s := range back {
		h.shards[s] = 1 << 20
	}
	for range int(w.rules.RepairAfter/w.rules.Every) + silences {
		v.Alert = 0 // as among millions, none of them is drawn
		if w.round(); v.Missing > int64(len(gone)) {
			t.Fatalf("%d shards are missing, want %d", v.Missing, len(gone))
		}
	}
	if got := m.missing(w, h); !slices.Equal(got, gone) {
		t.Errorf("%d shards are missing, want %d", len(got), len(gone))
	}
}
