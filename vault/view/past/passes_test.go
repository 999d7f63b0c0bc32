//go:build slow

package past

import (
	"fmt"
	"slices"
	"testing"

	"holdfast/snapshot"
)

func TestMoreChunksThanFitGiveTheSameFigures(t *testing.T) {
	b, r := newBed()
	for night := range 3 {
		var files []snapshot.Node
		for i := range 60 {
			files = append(files, file(fmt.Sprintf("%02d", i), fmt.Sprint(i%50+20*night)))
		}
		b.snap(b.dir("a", files[:30]...), b.dir("b", files[30:]...))
	}
	const limit = 8
	all, alone := r.StoredSize(t.Context(), b.snaps[:2], b.snaps)
	if got, each := r.storedSize(t.Context(), b.snaps[:2], b.snaps, limit); got != all || !slices.Equal(each, alone) || all.DataChunks != 70 {
		t.Errorf("stored size: %v %v, in one pass %v %v", got, each, all, alone)
	}
	if got, whole := r.contents(t.Context(), b.snaps, limit), r.Contents(t.Context(), b.snaps); got != whole || got.Chunks != 90 {
		t.Errorf("contents: %v, in one pass %v", got, whole)
	}
	want(t, "[]", b.failed)
}
