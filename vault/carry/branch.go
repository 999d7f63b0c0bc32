package carry

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/catalog"
)

// PlanBranch is PlanMove for some entries of another branch of a vault's history, which from reads in a copy.
// The destination may be that vault itself. Snapshots that it has already get the holds that the branch gave them.
func PlanBranch(ctx context.Context, from, to *vault.Session, entries map[ident.CID]bool) (*Copy, error) {
	c, err := planCopy(ctx, from, to, Selection{Filter: catalog.Filter{Objects: true}, everything: true})
	if err != nil {
		return nil, err
	}
	c.Join = true
	c.Todo = slices.DeleteFunc(c.Todo, func(snap catalog.Snapshot) bool { return !entries[snap.Link.CID] })
	c.Skipped = slices.DeleteFunc(c.Skipped, func(k Skipped) bool { return !entries[k.Snapshot.Link.CID] })
	var shared []pair // each is its own copy, so the files that have not changed since are not fetched
	for _, p := range c.present {
		if p.from.Link.CID == p.to.Link.CID && p.to.Link.Entry.Lane == to.Replica.Device() {
			shared = append(shared, pair{p.from, p.from})
		}
	}
	c.pairs = append(shared, c.pairs...)
	return c, nil
}
