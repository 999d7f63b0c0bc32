//go:build slow

package status

import (
	"context"
	"slices"
	"testing"

	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
)

func (f *fakeShelf) InventoryBucket(_ context.Context, bucket byte, _ shardrpc.Ref) ([]shardrpc.Ref, bool, error) {
	if f.noList != nil {
		return nil, false, f.noList
	}
	return slices.DeleteFunc(refsOf(f.bed.m.Bucket(f.number, int(bucket))), func(ref shardrpc.Ref) bool { return f.gone[ref] }), false, nil
}

// A holder of a large vault opens only the files that its list lacks. One that gives no list is still found out.
func TestLargeBucketsAreComparedByTheirLists(t *testing.T) {
	b := newRollBed(t, 2*fewInBucket*custody.Buckets)
	b.shelf(0).extra = 3
	for holder, noList := range map[int]error{1: nil, 2: shardrpc.ErrBusy, 3: shardrpc.ErrForbidden} {
		b.shelf(holder).noList, b.shelf(holder).gone[b.ref(7, holder)] = noList, true
	}
	for i, r := range b.call(0) {
		want := []custody.Shard{custody.Shard(b.ref(7, i))}[:min(i, 1)]
		if r.err != nil || !slices.Equal(r.missing, want) {
			t.Errorf("holder %d lacks %v: %v", i, r.missing, r.err)
		}
	}
	if none, one := b.shelf(0).opened, b.shelf(1).opened; none != 0 || one != 1 {
		t.Errorf("the holders have opened %d and %d files", none, one)
	}
}
