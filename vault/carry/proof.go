package carry

import (
	"context"

	"holdfast/vault/catalog"
)

// This file holds the rule of which snapshots of the destination count as a copy.

// copiesOf returns those of there that have received all of snap, and those that stand in its place without.
//
// With proof, nothing is whole by another machine's word: a thief can give any tree, time or description to
// a replacement. Such a version only stays in the way while it is listed and may lack files, which may be secrets.
func (all lineage) copiesOf(ctx context.Context, snap catalog.Snapshot, there []catalog.Snapshot, proof bool) (whole, lacking []catalog.Snapshot) {
	for _, made := range all.withoutOtherRewrites(ctx, there, snap) {
		if !standsFor(made, snap) {
			continue
		}
		believed := !proof || all.carriedHereFrom(ctx, made, all.ancestry(ctx, snap))
		switch arrived := all.arrivedWhole(ctx, made, snap); {
		case believed && arrived:
			whole = append(whole, made)
		case believed, !all.deleted(made) && (!arrived || made.Rewrites() > snap.Rewrites()):
			lacking = append(lacking, made)
		}
	}
	return whole, lacking
}

func (all lineage) deleted(snap catalog.Snapshot) bool {
	return all[snap.ID()].vault.Replica.Releases.IsForgotten(snap.Link.CID)
}

// ancestry returns the IDs of a snapshot and of those that it was made of.
func (all lineage) ancestry(ctx context.Context, snap catalog.Snapshot) map[string]bool {
	ids := map[string]bool{snap.ID(): true, snap.Original(): true}
	for ; snap.Info.Carried != nil; snap = all.parent(ctx, snap) {
		ids[snap.Info.CarriedFrom()] = true
	}
	return ids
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
