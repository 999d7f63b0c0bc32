//go:build slow

package upkeep

import (
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger/custody"
	"holdfast/node/repair"
	"holdfast/placement"
)

// A segment waits while it gets no better, and from anew when it has.
func TestWaits(t *testing.T) {
	t.Parallel()
	w, s, start := newWaits(), ident.SumDagCBOR([]byte("s")), time.Unix(0, 0)
	ask := func(live int, after time.Duration) time.Duration {
		w.begin()
		defer w.end()
		return w.waited(s, live, start.Add(after))
	}
	for _, c := range []struct {
		live        int
		after, want time.Duration
	}{{5, 0, 0}, {5, 7, 7}, {4, 9, 9}, {4, 12, 12}, {5, 15, 15}, {6, 20, 0}, {6, 23, 3}, {6, 21, 1}} {
		if got := ask(c.live, c.after); got != c.want {
			t.Errorf("%d live at %d: waited %d, want %d", c.live, c.after, got, c.want)
		}
	}
	w.begin()
	w.end() // nobody asks for it any more
	if got := ask(5, 30); got != 0 || len(w.since) != 1 {
		t.Errorf("waited %v, %d remembered", got, len(w.since))
	}
}

func TestWaitsAreBounded(t *testing.T) {
	t.Parallel()
	w := newWaits()
	w.begin()
	for i := range maxWaits {
		w.waited(ident.SumDagCBOR([]byte{byte(i), byte(i >> 8)}), 1, time.Unix(0, 0))
	}
	late := ident.SumDagCBOR([]byte("late"))
	if w.waited(late, 1, time.Unix(0, 0)); len(w.since) != maxWaits || w.waited(late, 1, time.Unix(9, 0)) != 0 {
		t.Errorf("%d remembered", len(w.since))
	}
	w.end()
	w.begin()
	w.end()
	if w.waited(late, 1, time.Unix(0, 0)); len(w.since) != 1 {
		t.Errorf("%d remembered", len(w.since))
	}
}

// A holder that announces a short absence every hour makes a segment better and worse in turn. That
// is no progress: a shard that a commit left unplaced is rebuilt all the same.
func TestFlappingHolderBlocksNoRepair(t *testing.T) {
	t.Parallel()
	m := custody.New()
	v := repair.View{Custody: m, Grace: 24 * time.Hour}
	for i := range byte(6) {
		h := custody.Holder{Node: ident.PublicKey{1, i}, Operator: ident.PublicKey{2, i}}
		m.Holder(h)
		v.Candidates = append(v.Candidates, placement.Candidate{Node: h.Node, Operator: h.Operator, Space: 1 << 30, Weight: placement.Full})
	}
	m.Add(custody.Segment{
		CID: ident.SumDagCBOR([]byte("s")), Code: erasure.Code{K: 3, N: 6}, RowSize: 1, Held: []int{0, 1, 2, 3, 4, custody.Nowhere},
	})
	w, now := newWaits(), time.Unix(0, 0).UTC()
	v.Waited = func(s ident.CID, live int) time.Duration { return w.waited(s, live, now) }
	v.Condition = func(h int) repair.Condition {
		if h == 0 && now.Minute() == 0 {
			return repair.Condition{Silent: 2, Excused: 1}
		}
		return repair.Condition{}
	}
	for end := now.Add(v.Grace); now.Before(end); now = now.Add(10 * time.Minute) {
		w.begin()
		tasks, _ := repair.Plan(v, 1)
		if w.end(); len(tasks) > 0 {
			return
		}
	}
	t.Error("no repair within the grace")
}
