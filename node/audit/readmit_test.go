package audit

import (
	"fmt"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
)

// The holder drops 90 % of its large shards and lists them. It never lists its small ones, which
// repair keeps returning to it.
func TestReadmittedShardsHideNoLoss(t *testing.T) {
	effort.Slow(t)
	w := newWorld(t, 8, 1, 600, 8<<20)
	w.vault.Members = 8
	h, m := w.holders[1], w.members[0]
	gone := h.any(540)
	for i := range 700 {
		w.place(ident.SumDagCBOR(fmt.Append(nil, "small", i)), 4<<10)
	}
	w.round()
	h.drop(gone...)
	for s, size := range h.shards {
		if size == 4<<10 {
			h.lose(s)
		}
	}
	for range 24 {
		if w.round(); !w.of(m, h).FailedSince.IsZero() {
			return
		}
		must(t, m.board.Found(w.vault.ID, h.key.Public(), m.missing(w, h)...))
	}
	t.Errorf("after two days the holder has not failed: it is %s", w.of(m, h).State)
}
