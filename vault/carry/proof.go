package carry

import (
	"context"
	"slices"

	"holdfast/vault/catalog"
)

// This file holds the rule of which copies count for a snapshot that is named, or whose device is revoked.

// withoutHearsay leaves out of there what equals snap only by another machine's word. A thief can give
// any tree, time or description to what it calls a compaction. Versions known to lack files stay, to be reported.
func (all lineage) withoutHearsay(ctx context.Context, there []catalog.Snapshot, snap catalog.Snapshot) []catalog.Snapshot {
	own := map[string]bool{snap.ID(): true, snap.Original(): true}
	for s := snap; s.Info.Carried != nil; s = all.parent(ctx, s) {
		own[s.Info.CarriedFrom()] = true
	}
	return slices.DeleteFunc(slices.Clone(there), func(made catalog.Snapshot) bool {
		return made.Rewrites() == snap.Rewrites() && !all.carriedHereFrom(ctx, made, own) && all.arrivedWhole(ctx, made, snap)
	})
}

// carriedHereFrom reports whether made is one of the versions, or this machine has signed each step from one.
func (all lineage) carriedHereFrom(ctx context.Context, made catalog.Snapshot, versions map[string]bool) bool {
	for id := made.ID(); !versions[id]; {
		if made.Info.Carried == nil || !madeHere(all[id].vault, made) {
			return false
		}
		id, made = made.Info.CarriedFrom(), all.parent(ctx, made)
	}
	return true
}
