package status

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p/shardrpc"
)

// This file spares the holders of a large vault from opening their files. One shard more or less makes a bucket of
// the inventory differ, and no disk opens all files of 10 TB within listLimit.

// fewInBucket is how many shards of a bucket are asked for one by one. It is reached at about half a TB.
const fewInBucket = 64

// unlisted returns those of a bucket's shards that the holder's list lacks, or all if there are few or it gives no list.
// A list is worth as much as an inventory that agrees: both are the holder's word, which the samples test.
func (c rollCall) unlisted(ctx context.Context, node ident.PublicKey, bucket int, refs []shardrpc.Ref) []shardrpc.Ref {
	if len(refs) <= fewInBucket {
		return refs
	}
	var page []shardrpc.Ref
	err := c.whileBusy(ctx, func() (err error) {
		page, _, err = c.shelf(node).InventoryBucket(ctx, byte(bucket), shardrpc.Ref{})
		return err
	})
	if err != nil {
		return refs
	}
	listed := make(map[shardrpc.Ref]bool, len(page))
	for _, ref := range page {
		listed[ref] = true
	}
	return slices.DeleteFunc(refs, func(ref shardrpc.Ref) bool { return listed[ref] })
}
