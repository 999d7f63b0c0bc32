package audit

import (
	"testing"
	"time"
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
