package audit

import (
	"fmt"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
)

// unevenWorld returns a holder whose small shards are nine tenths of all, and a fiftieth of its groups.
func unevenWorld(t *testing.T) (w *world, h *holder, small, large []custody.Shard) {
	w = newWorld(t, 2, 1, 60, 8<<20)
	h = w.holders[1]
	for i := range 540 {
		w.place(ident.SumDagCBOR(fmt.Append(nil, "metadata ", i)), 1<<10)
	}
	for _, s := range h.any(600) {
		if h.shards[s] == 1<<10 {
			small = append(small, s)
		} else {
			large = append(large, s)
		}
	}
	w.round()
	return w, h, small, large
}

// A holder that keeps a tenth of its shards, or of its bytes, fails and stays failed.
func TestShardsOfOneSizeHideNoLoss(t *testing.T) {
	for way, within := range map[string]time.Duration{"it admits what it is asked for": 24 * time.Hour, "it cannot tell now": 46 * time.Hour} {
		for _, size := range []string{"small", "large"} {
			t.Run(way+"/"+size, func(t *testing.T) {
				w, h, gone, large := unevenWorld(t)
				if size == "large" {
					gone = large
				}
				ways[way](h, gone)
				w.pass(within)
				if got := w.of(w.members[0], h); got.Missing < int64(len(gone)) && got.State != ledger.HolderGone {
					t.Errorf("%d are gone: %+v", len(gone), got)
				}
			})
		}
	}
}

// A holder that has its small shards again recovers.
func TestSmallShardsComeBack(t *testing.T) {
	w, h, small, _ := unevenWorld(t)
	m := w.members[0]
	h.drop(small...)
	w.pass(12 * time.Hour)
	if got := w.of(m, h); got.State != ledger.HolderFailed {
		t.Fatalf("%+v", got)
	}
	h.restore()
	w.pass(24 * time.Hour)
	if got := w.of(m, h); got.State != ledger.HolderOK || got.Missing != 0 {
		t.Errorf("%+v", got)
	}
}
