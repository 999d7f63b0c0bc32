//go:build slow

package backuprun

import (
	"fmt"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/vault/index"
)

// Holders have time for one question in each backup. Every segment gets its turn, at all of them at once.
func TestEverySegmentIsAskedForInTime(t *testing.T) {
	t.Parallel()
	a, b := ledgertest.Key("a").Public(), ledgertest.Key("b").Public()
	segs := make([]index.Segment, 2*lackingAtOnce)
	for i := range segs {
		segs[i] = index.Segment{CID: ident.SumDagCBOR(fmt.Append(nil, i)), Nodes: []ident.PublicKey{a, b}}
	}
	asked := map[ident.CID]bool{}
	for range 64 {
		shards := shuffledShards(segs, func(ident.PublicKey) bool { return true })
		for i, ref := range shards[a][:lackingAtOnce] {
			if asked[ref.Segment] = true; shards[b][i].Segment != ref.Segment {
				t.Fatal("two holders are asked in different orders")
			}
		}
	}
	if len(asked) != len(segs) {
		t.Errorf("%d of %d segments were ever asked for", len(asked), len(segs))
	}
}
