package disks

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
	"holdfast/store"
)

// The budget ends at every stage of a search through all groups of all rows.
func TestSearchStopsWithItsBudget(t *testing.T) {
	const row = 16 * store.GroupSize
	r := newRack(t, row)
	clear(r.files[5:])
	for i, p := range r.files[:5] {
		p[r.start+i] ^= 1
		r.files[i] = p[:r.start+row]
	}
	set := r.write().find(r.dir)
	for limit := range time.Duration(20) {
		ticks, told := int64(0), 0
		b := &Budget{Limit: limit, Now: func() time.Time { ticks++; return time.Unix(0, ticks) }, Spent: func(string) { told++ }}
		h := holder{shelf: set.Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil }).Limit(b)}
		_, err := h.Range(shardrpc.AlsoDamaged(t.Context()), shardrpc.Ref{Segment: r.seg.CID}, ident.CID{}, 0, 0, 1, nil)
		if !errors.Is(err, shardrpc.ErrCorrupt) || told != 1 || ticks > int64(limit)+10 {
			t.Errorf("limit %d: %v after %d steps, told %d times", limit, err, ticks, told)
		}
	}
}

func TestSpentBudgetCostsNoIntactGroup(t *testing.T) {
	r := newRack(t, 2*store.GroupSize)
	r.files[0][r.start+store.GroupSize] ^= 1
	b := &Budget{Now: time.Now, Spent: func(string) {}}
	h := holder{shelf: r.write().find(r.dir).Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil }).Limit(b)}
	for group, want := range []error{nil, shardrpc.ErrCorrupt} {
		_, err := h.Range(shardrpc.AlsoDamaged(t.Context()), shardrpc.Ref{Segment: r.seg.CID}, ident.CID{}, 0, int64(group)*store.GroupSize, store.GroupSize, nil)
		if !errors.Is(err, want) {
			t.Errorf("group %d: %v, want %v", group, err, want)
		}
	}
}
