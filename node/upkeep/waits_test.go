package upkeep

import (
	"testing"
	"time"

	"holdfast/internal/ident"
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
	}{{5, 0, 0}, {5, 7, 7}, {4, 9, 9}, {4, 12, 12}, {5, 20, 0}, {5, 23, 3}, {5, 21, 1}} {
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
