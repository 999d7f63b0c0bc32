//go:build slow

package offline

import (
	"slices"
	"testing"

	"holdfast/snapshot"
)

func TestSearchOrder(t *testing.T) {
	var commits []*entry // the i-th has ended at second 10·i
	for i := range int64(7) {
		commits = append(commits, &entry{metaNumber: i, info: &snapshot.Snapshot{End: snapshot.Time{10 * i}}})
	}
	for name, c := range map[string]struct {
		parent        *entry
		changes, want []int64
	}{
		"the root":                  {nil, nil, []int64{6, 5, 4, 3, 2, 1, 0}},
		"an old file":               {commits[5], []int64{-99, -99}, []int64{0, 5, 1, 4, 2, 3, 6}},
		"copied with an older date": {commits[6], []int64{25, -99}, []int64{3, 0, 6, 4, 1, 5, 2}},
		"a date in the future":      {commits[2], []int64{999}, []int64{2, 1, 0, 3, 4, 5, 6}},
	} {
		var got []int64
		for _, e := range searchOrder(commits, c.parent, c.changes) {
			got = append(got, e.metaNumber)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, and not %v", name, got, c.want)
		}
	}
}

func TestOutwardYieldsEveryBlockOnce(t *testing.T) {
	for n := range 6 {
		for from := range max(n, 1) {
			got := slices.Collect(outward(from, n))
			if n > 0 && got[0] != from {
				t.Errorf("from %d of %d: %v", from, n, got)
			}
			if len(got) != n || len(slices.Compact(slices.Sorted(slices.Values(got)))) != n {
				t.Errorf("from %d of %d: %v", from, n, got)
			}
		}
	}
}
