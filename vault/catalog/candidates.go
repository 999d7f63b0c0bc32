package catalog

import (
	"context"
	"slices"
)

// Candidates returns the snapshots that match a filter, and after them the closed ones that may.
func (cat *Catalog) Candidates(ctx context.Context, f Filter) ([]Snapshot, error) {
	all, closed, err := cat.list(ctx, f)
	if err != nil || !f.looksInside() {
		return all, err
	}
	return append(slices.DeleteFunc(all, func(s Snapshot) bool { return !s.Open }), closed...), nil
}
