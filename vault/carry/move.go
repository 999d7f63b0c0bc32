package carry

import (
	"context"
	"iter"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// This file holds the rule of what a move carries beyond a copy.

// PlanMove is PlanCopy for a vault that is given up. It also takes objects, the snapshots of revoked devices, and
// the checkpoints that may have the only copy of a file. It carries a snapshot without its lost files.
// Skip are the snapshots that stay behind.
func PlanMove(ctx context.Context, from, to *vault.Session, skip map[ident.CID]bool) (*Copy, error) {
	c, err := PlanCopy(ctx, from, to, Selection{Filter: catalog.Filter{Objects: true}, everything: true, skip: skip})
	if err != nil {
		return nil, err
	}
	c.Join = true
	c.Todo = slices.DeleteFunc(c.Todo, func(snap catalog.Snapshot) bool { return skip[snap.Link.CID] })
	c.Skipped = slices.DeleteFunc(c.Skipped, func(k Skipped) bool { return skip[k.Snapshot.Link.CID] })
	return c, nil
}

// checkpoints returns those that are copied without being named.
//
// SPEC: A move carries a checkpoint if it is held, or if it is the newest snapshot of its device and source.
func (sel Selection) checkpoints(s *vault.Session, all []catalog.Snapshot) map[ident.CID]bool {
	if !sel.everything {
		return nil
	}
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	wanted, newest, kept := map[ident.CID]bool{}, map[source]catalog.Snapshot{}, s.Replica.History.Kept()
	for _, snap := range all {
		if of := (source{snap.Link.Entry.Lane, snap.Link.Entry.Source}); snap.Link.Entry.Height > newest[of].Link.Entry.Height {
			newest[of] = snap
		}
		wanted[snap.Link.CID] = s.Replica.Options.Now().Before(ledger.Time(kept[snap.Link.CID].Until))
	}
	for _, snap := range newest {
		if k := snap.Info.Carried; k == nil || !k.Unfinished { // that of a carrying has no files
			wanted[snap.Link.CID] = true
		}
	}
	return wanted
}

// Copies yields each chosen snapshot that the destination has after Run, with its copy there.
func (c *Copy) Copies() iter.Seq2[catalog.Snapshot, catalog.Snapshot] {
	return func(yield func(catalog.Snapshot, catalog.Snapshot) bool) {
		counted := map[ident.CID]bool{}
		for _, l := range c.counted {
			counted[l.CID] = true
		}
		for _, p := range slices.Concat(c.present, c.pairs) {
			if counted[p.to.Link.CID] {
				if delete(counted, p.to.Link.CID); !yield(p.from, p.to) {
					return
				}
			}
		}
	}
}
