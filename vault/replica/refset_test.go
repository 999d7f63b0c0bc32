package replica

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// The set on which a delta stands is found again from the bodies.
func TestNewestSet(t *testing.T) {
	c := newCachedLane(t, 3)
	s := c.open()
	defer c.close(s)
	set, err := s.NewestSet(t.Context(), c.lane.Key.Public())
	if err != nil || set.Entry != c.lane.Head || set.Count() != 6 {
		t.Fatalf("%+v, %v", set, err)
	}
	for i := range 3 { // deltas on it
		commit := c.lane.Commit(fmt.Sprint("delta ", i), 2)
		next := set.With(c.lane.Key.Public(), ident.CID{}, ledger.Spans{{First: c.lane.Count, Count: 2}})
		commit.Refs = next.Since(set)
		c.take(s, c.lane, c.lane.Finish(commit))
		set, err = s.NewestSet(t.Context(), c.lane.Key.Public())
		if err != nil || set.Entry != c.lane.Head || set.Depth != i+1 || set.Count() != int64(8+2*i) {
			t.Fatalf("%+v, %v", set, err)
		}
	}
}
