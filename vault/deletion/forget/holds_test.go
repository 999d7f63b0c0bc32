//go:build slow

package forget

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/snapshot/retention"
)

// A nightly job runs for four years. Whatever it keeps for longer than automatic expiry waits is held, what it
// lets go is released in the end, and it needs few holds.
func TestJobHoldsForYears(t *testing.T) {
	effort.Slow(t)
	const day, after = 24 * time.Hour, 90 * 24 * time.Hour
	policy := retention.Policy{Daily: 7, Weekly: 26, Monthly: 12, Yearly: retention.All, Tags: [][]string{{"tax"}}}
	var live []retention.Snapshot
	held, holds, now := map[string]time.Time{}, 0, time.Date(2027, 3, 3, 2, 15, 0, 0, time.UTC)
	for i := range 4 * 365 {
		now = now.Add(day)
		live = append(live, retention.Snapshot{ID: fmt.Sprint(i), Time: now})
		if i == 40 {
			live[i].Tags = []string{"tax"}
		}
		for _, d := range policy.Apply(live) {
			reachable := now.Sub(d.Time) > after && !now.Before(held[d.ID])
			if reachable && d.Stays() {
				t.Fatalf("on %v the snapshot of %v is kept as %v, and not held", now, d.Time, d.Reasons)
			}
			if reachable {
				live = slices.DeleteFunc(live, func(s retention.Snapshot) bool { return s.ID == d.ID })
			}
			if until, ok := holdUntil(d, held[d.ID], after, now); ok {
				held[d.ID], holds = until, holds+1
			}
		}
	}
	if len(live) > 90+26+12+6 || holds > 4*(53+12)+50 {
		t.Errorf("%d snapshots are left, after %d holds", len(live), holds)
	}
}
