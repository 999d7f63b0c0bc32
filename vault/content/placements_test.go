//go:build slow

package content

import (
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/vault/index"
)

// Sharing changes no segment's holders, and leaves one list for each placement.
func TestEqualPlacementsShareOneList(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	segs, want := make([]index.Segment, 1000), make([][]ident.PublicKey, 1000)
	for i := range segs {
		for _, holder := range random.Perm(4) {
			segs[i].Nodes = append(segs[i].Nodes, ident.PublicKey{byte(holder)})
		}
		want[i] = slices.Clone(segs[i].Nodes)
	}
	p := newPlacements()
	for some := range slices.Chunk(segs, 45) {
		p.share(some)
	}
	lists := map[*ident.PublicKey]bool{}
	for i, seg := range segs {
		if !slices.Equal(seg.Nodes, want[i]) {
			t.Fatalf("segment %d has other holders", i)
		}
		lists[&seg.Nodes[0]] = true
	}
	if len(lists) != 24 {
		t.Errorf("%d lists for the 24 orders of four holders", len(lists))
	}
}
