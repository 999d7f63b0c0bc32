package carry

import (
	"context"
	"slices"

	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/history"
	"holdfast/vault/snapshot"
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
		for _, lane := range s.DeviceLanes() {
			for _, l := range s.History.Lanes[lane] {
				all[l.CID.Hex()] = entryIn{s, l}
			}
		}
	}
	return all
}

// lastRewrite follows copies and compactions back to the rewrite whose files a snapshot has. It returns
// the zero value if there is none, or an entry on the way cannot be read.
func (all lineage) lastRewrite(ctx context.Context, snap catalog.Snapshot) entryIn {
	for snap.Rewrites() > 0 {
		if snap.Info.Carried.Why == snapshot.Rewritten {
			return all[snap.ID()]
		}
		from, known := all[snap.Info.CarriedFrom()]
		if !known {
			break
		}
		var err error
		if snap, err = from.vault.Catalog.Open(ctx, from.link); err != nil {
			break
		}
	}
	return entryIn{}
}

// withoutOtherRewrites leaves out of there what comes from another rewrite in the same vault, at the same
// count of rewrites as snap: it may lack other files.
func (all lineage) withoutOtherRewrites(ctx context.Context, there []catalog.Snapshot, snap catalog.Snapshot) []catalog.Snapshot {
	want := all.lastRewrite(ctx, snap)
	return slices.DeleteFunc(slices.Clone(there), func(made catalog.Snapshot) bool {
		if want.vault == nil || made.Rewrites() != snap.Rewrites() || made.Info.Carried.Height > 0 {
			return false
		}
		got := all.lastRewrite(ctx, made)
		return got.vault == want.vault && got.link.CID != want.link.CID
	})
}
