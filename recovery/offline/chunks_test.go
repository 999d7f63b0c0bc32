//go:build slow

package offline

import (
	"os"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/index"
)

// A stolen device dates a snapshot without an entry back, so that its false claims are read after the true one.
func TestBackdatedClaimsHideNoPlace(t *testing.T) {
	t.Parallel()
	forged := Snapshot{Proof: NoEntry, meta: ident.SumDagCBOR([]byte("forged"))}
	good := Snapshot{Proof: Certified, meta: ident.SumDagCBOR([]byte("good"))}
	if places := placesAfterAll(t, forged, good); !slices.ContainsFunc(places, func(p index.Place) bool { return p.Segment == good.meta }) {
		t.Errorf("the true place is not among %d", len(places))
	}
}

// A thief's certified claims are read after those of a later, true backup of the same lane.
func TestEarlierClaimsHideNoPlace(t *testing.T) {
	t.Parallel()
	forged := Snapshot{Proof: Certified, meta: ident.SumDagCBOR([]byte("forged"))}
	good := Snapshot{Proof: Certified, meta: ident.SumDagCBOR([]byte("good"))}
	if places := placesAfterAll(t, forged, good); !slices.ContainsFunc(places, func(p index.Place) bool { return p.Segment == good.meta }) {
		t.Errorf("the true place is not among %d", len(places))
	}
}

// Of each metadata segment k shards are left, and the one with the trailer is truncated.
func TestLostTrailerCostsNoFile(t *testing.T) {
	effort.Slow(t)
	w := newWreck(t)
	for _, s := range w.open(1, 2).Snapshots {
		w.each(w.shardsOf(s.meta), func(path string) {
			switch _, row, _ := strings.Cut(path, s.meta.Hex()+"."); row[0] {
			case '0':
			case '1':
				w.must(os.Truncate(path, int64(len(w.read(path))-100)))
			default:
				w.must(os.Remove(path))
			}
		})
	}
	w.wantNewest(w.open(1, 2, 3, 4), Certified)
}

// A row of one group is proved by its CID, so a truncated one is known to be wrong.
func TestAllRowsOfSmallCommitsAreTruncated(t *testing.T) {
	effort.Slow(t)
	w := newWreck(t)
	for _, s := range w.open(1, 2).Snapshots {
		w.each(w.shardsOf(s.meta), func(path string) { w.must(os.Truncate(path, int64(len(w.read(path))-100))) })
	}
	w.wantNewest(w.open(1, 2, 3, 4), Certified)
}

// placesAfterAll looks for a chunk as a reader does for whom every place fails.
func placesAfterAll(t *testing.T, forged, good Snapshot) (places []index.Place) {
	t.Helper()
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
	for more := true; more; {
		more = c.more()
		var err error
		if places, err = c.places(seal.KindData, seal.ChunkID{}); err != nil {
			t.Fatal(err)
		}
	}
	return places
}
