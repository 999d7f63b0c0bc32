package disks

import (
	"bytes"
	"path/filepath"
	"testing"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/disk"
)

// The last group is lost, so no row's hash can choose among readings. The first is intact in k files.
func TestShorterFileDisplacesNoLongerOne(t *testing.T) {
	const g = store.GroupSize
	for name, c := range map[string]struct {
		code  erasure.Code
		left  []int // bytes of each row
		image int   // bytes of row 0 in a second file
	}{
		"zeros outnumber data": {erasure.Code{K: 2, N: 5}, []int{3 * g, 3 * g, 4096, 4096, 4096}, 0},
		"less than a sector":   {erasure.Code{K: 2, N: 4}, []int{g - 444, 4 * g, 3 * g}, 0},
		"a worse image":        {erasure.Code{K: 2, N: 4}, []int{3 * g, 4 * g}, g - 444},
	} {
		r := newRackOf(t, c.code, 4*g)
		if c.image > 0 {
			r.put(disk.Raw(filepath.Join(r.dir, "a")).Shard(r.seg.Key(r.vault, 0)), r.files[0][:r.start+c.image])
		}
		clear(r.files[len(c.left):])
		for row, n := range c.left {
			if n < 4*g {
				r.files[row] = r.files[row][:r.start+n]
			}
		}
		seg, err := r.write().find(r.dir).Shelf(t.Context(), r.vault, func(ident.CID) []byte { return nil }).segment(r.seg.CID)
		if err != nil || !bytes.Equal(seg.group(0, 0)[0], r.seg.Rows[0][:g]) {
			t.Errorf("%s: the first group is wrong (%v)", name, err)
		}
	}
}
