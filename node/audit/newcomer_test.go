package audit

import (
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// One new operator at a time gets its share at once, and only beside a vetted majority.
func TestOneNewcomerIsNotHeldBack(t *testing.T) {
	now, vault := time.Date(2026, 12, 31, 0, 0, 0, 0, time.UTC), ident.SumDagCBOR([]byte("vault"))
	for name, c := range map[string]struct {
		days   []int // since each operator's node was first seen
		failed int   // the operator that has failed; 0 for none
		want   []int
	}{
		"a fifth joins":         {[]int{40, 40, 40, 40, 0}, 0, []int{1000, 1000, 1000, 1000, 1000}},
		"the second waits":      {[]int{40, 40, 40, 1, 2}, 0, []int{1000, 1000, 1000, 50, 1000}},
		"a failed one yields":   {[]int{40, 40, 40, 1, 2}, 4, []int{1000, 1000, 1000, 1000, leastWeight}},
		"all are new":           {[]int{3, 2, 1, 0}, 0, []int{50, 50, 50, 50}},
		"only half are vetted":  {[]int{40, 40, 1, 0}, 0, []int{1000, 1000, 50, 50}},
		"the first has its age": {[]int{40, 40, 40, 1, 21}, 0, []int{1000, 1000, 1000, 1000, 1000}},
	} {
		b := newBoard(nil, Rules{Every: DefaultEvery, RepairAfter: DefaultRepair, Vetting: RealVetting, Now: func() time.Time { return now }})
		for i, days := range c.days {
			node := ident.PublicKey{byte(i + 1)}
			r, v := newReach(ident.PublicKey{1, byte(i + 1)}, now.Add(-time.Duration(days)*day)), newRecord()
			v.Passed = 1000
			if i > 0 && i == c.failed {
				v.Whole.Failed = ledger.Millis(now)
			}
			b.nodes[node] = &r
			b.add(place{vault, node}, v)
		}
		var got []int
		for _, h := range b.Holders(vault) {
			if one, _ := b.Holder(vault, h.Node); one.Weight != h.Weight {
				t.Errorf("%s: weight %d alone, %d in the list", name, one.Weight, h.Weight)
			}
			got = append(got, h.Weight)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
