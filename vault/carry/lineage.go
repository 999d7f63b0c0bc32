package carry

import (
	"context"
	"slices"

	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// lineage has the entries of some vaults by ID, deleted ones too.
type lineage map[string]entryIn

type entryIn struct {
	vault *vault.Session
	link  history.Link
}

func newLineage(vaults ...*vault.Session) lineage {
	all := lineage{}
	for _, s := range vaults {
		for _, lane := range s.Replica.DeviceLanes() {
			for _, l := range s.Replica.History.Lanes[lane] {
				all[l.CID.Hex()] = entryIn{s, l}
			}
		}
	}
	return all
}

// Vouched returns a test of whether this machine has signed a carried snapshot, and each version in the vault
// between it and its original, as far as those can be read. A rewrite, compaction or copy repeats any origin
// that a thief claims. A copy on the way passes only with copiesToo.
func Vouched(ctx context.Context, s *vault.Session, copiesToo bool) func(catalog.Snapshot) bool {
	s.Replica.FindForeign()
	all := newLineage(s)
	return func(snap catalog.Snapshot) bool {
		original := snap.Original()
		if !madeHere(s, snap) || snap.Info.Carried.Height > 0 && all[original].link.Entry.Lane != snap.Maker() {
			return false
		}
		for ; snap.Info.Carried != nil; snap = all.parent(ctx, snap) {
			from, inVault := all[snap.Info.CarriedFrom()]
			if snap.Info.Carried.Why == snapshot.Copied && !copiesToo ||
				inVault && snap.Info.CarriedFrom() != original && !madeHere(s, catalog.Snapshot{Link: from.link}) {
				return false
			}
		}
		return true
	}
}

// lastRewrite follows copies and compactions back to the rewrite whose files a snapshot has. It returns
// the zero value if there is none, or an entry on the way cannot be read.
func (all lineage) lastRewrite(ctx context.Context, snap catalog.Snapshot) entryIn {
	for snap.Rewrites() > 0 {
		if snap.Info.Carried.Why == snapshot.Rewritten {
			return all[snap.ID()]
		}
		snap = all.parent(ctx, snap)
	}
	return entryIn{}
}

// parent returns what a snapshot was made of. It is not Open if that is unknown or cannot be read.
func (all lineage) parent(ctx context.Context, snap catalog.Snapshot) catalog.Snapshot {
	if from, known := all[snap.Info.CarriedFrom()]; known {
		if parent, err := from.vault.Catalog.Open(ctx, from.link); err == nil {
			return parent
		}
	}
	return catalog.Snapshot{}
}

// arrival returns the first version of a snapshot in its vault, like parent.
func (all lineage) arrival(ctx context.Context, snap catalog.Snapshot) catalog.Snapshot {
	for snap.Info.Carried != nil && snap.Info.Carried.Why != snapshot.Copied {
		snap = all.parent(ctx, snap)
	}
	return snap
}

// arrivedWhole reports whether made had all files of snap before any rewrite in its own vault. Where an entry
// on the way cannot be read, the counts of rewrites decide.
func (all lineage) arrivedWhole(ctx context.Context, made, snap catalog.Snapshot) bool {
	if all.sentOtherTree(ctx, made, snap) {
		return false
	}
	for made.Rewrites() > 0 && made.Info.Carried.Why != snapshot.Copied {
		c := made.Info.Carried
		if made = all.parent(ctx, made); !made.Open {
			return c.Rewrites <= snap.Rewrites() || c.Height > 0 || c.Why == snapshot.Rewritten
		}
	}
	if made.Rewrites() > snap.Rewrites() {
		return false
	}
	for made.Rewrites() > 0 && snap.Rewrites() > made.Rewrites() {
		snap = all.parent(ctx, snap)
	}
	got, want := all.lastRewrite(ctx, made), all.lastRewrite(ctx, snap)
	return got.vault != want.vault || got.link.CID == want.link.CID
}

// sentOtherTree reports whether made comes from a version whose tree differs from what snap had at the same count
// of rewrites. A stolen device can call any tree a compaction. It is false if there is nothing to compare.
func (all lineage) sentOtherTree(ctx context.Context, made, snap catalog.Snapshot) (differs bool) {
	if made = all.arrival(ctx, made); made.Info.CarriedFrom() == snap.ID() {
		return false
	}
	sent := all.parent(ctx, made)
	if sent.Info.Carried == nil {
		return false
	}
	for ; snap.Open && all[snap.ID()].vault == all[sent.ID()].vault; snap = all.parent(ctx, snap) {
		if snap.Info.Root == sent.Info.Root {
			return false
		}
		differs = differs || snap.Rewrites() == sent.Rewrites()
	}
	return differs
}

// withoutOtherRewrites leaves out of there what has as many rewrites as snap, and cannot be traced to the same
// last one: it may lack other files. The destination's own rewrite stands for one made elsewhere.
func (all lineage) withoutOtherRewrites(ctx context.Context, there []catalog.Snapshot, snap catalog.Snapshot) []catalog.Snapshot {
	if snap.Rewrites() == 0 {
		return there
	}
	want, same := all.lastRewrite(ctx, snap), all.sinceRewrite(ctx, snap)
	return slices.DeleteFunc(slices.Clone(there), func(made catalog.Snapshot) bool {
		if made.Rewrites() != snap.Rewrites() || made.Info.Carried.Height > 0 {
			return false
		}
		if to := all[made.ID()].vault; want.vault != to && all.lastRewrite(ctx, made).vault == to {
			return false
		}
		return !slices.ContainsFunc(all.sinceRewrite(ctx, made), func(id string) bool { return slices.Contains(same, id) })
	})
}

// sinceRewrite returns the IDs of a rewritten snapshot and of its versions back to the last rewrite, as far as known.
func (all lineage) sinceRewrite(ctx context.Context, snap catalog.Snapshot) []string {
	ids := []string{snap.ID()}
	for ; snap.Rewrites() > 0 && snap.Info.Carried.Why != snapshot.Rewritten; snap = all.parent(ctx, snap) {
		ids = append(ids, snap.Info.CarriedFrom())
	}
	return ids
}
