package offline

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
)

// A stolen device dates a snapshot without an entry back, so that its false claims are read after the true one.
func TestBackdatedClaimsHideNoPlace(t *testing.T) {
	t.Parallel()
	forged := Snapshot{Proof: NoEntry, meta: ident.SumDagCBOR([]byte("forged"))}
	good := Snapshot{Proof: Certified, meta: ident.SumDagCBOR([]byte("good"))}
	claims := map[ident.CID]int{forged.meta: index.MaxPlaces, good.meta: 1}
	c := &chunkIndex{x: index.Mem(ident.PublicKey{}), addDirectories: func() {}}
	c.addCommit = func(of commit) error {
		part := seal.Index{Segments: []seal.IndexSegment{{}}}
		for i := range claims[of.meta] {
			part.Chunks = append(part.Chunks, seal.IndexChunk{Row: seal.Row{Kind: seal.KindData, Offset: uint32(i), Stored: 1, Plain: 1}})
		}
		return c.add(of.meta, of, part)
	}
	c.expect([]Snapshot{forged, good})
	for c.more() {
	}
	places, err := c.places(seal.KindData, seal.ChunkID{})
	if err != nil || !slices.ContainsFunc(places, func(p index.Place) bool { return p.Segment == good.meta }) {
		t.Errorf("the true place is not among %d: %v", len(places), err)
	}
}
