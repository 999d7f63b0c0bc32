//go:build slow

package offsite

import (
	"cmp"
	"testing"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
	"holdfast/placement/holdings"
)

func TestARowThatItsSpareMayMendIsNotGone(t *testing.T) {
	var segment ident.CID
	row := layout.Object{Kind: layout.Shard, ID: segment}
	sound, bad := &item{Kept: &version{}}, &item{Others: []version{{Bad: true}}}
	for name, c := range map[string]struct {
		row, spare *item
		want       holdings.Knowledge
	}{
		"sound":                 {sound, nil, holdings.Remembered},
		"damaged, with a spare": {bad, sound, holdings.Unknown},
		"absent, with a spare":  {nil, sound, holdings.Unknown},
		"damaged, without one":  {bad, nil, holdings.Gone},
		"both damaged":          {bad, bad, holdings.Gone},
	} {
		r := Recollection{inv: &inventory{}}
		r.inv.put(row, cmp.Or(c.row, &item{}))
		r.inv.put(row.AsSpare(), cmp.Or(c.spare, &item{}))
		r.inv.Listed = true
		if got := r.Has(segment, 1); got != c.want {
			t.Errorf("%s: %v, and not %v", name, got, c.want)
		}
	}
}
