package catalog

import (
	"context"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/vault/replica/history"
)

// hides reports whether a snapshot is left out unopened: it was deleted, or another one is named.
func (cat *Catalog) hides(f Filter, entry ident.CID) bool {
	return cat.Releases.IsForgotten(entry) && !f.Also[entry] || f.prefix != "" && !strings.HasPrefix(entry.Hex(), f.prefix) ||
		f.only != nil && !f.only[entry]
}

// Deleted describes snapshots that were deleted. Members keep their descriptions; their data
// cannot be read.
func (cat *Catalog) Deleted(ctx context.Context, entries []ident.CID) (map[ident.CID]Snapshot, error) {
	out := map[ident.CID]Snapshot{}
	for _, id := range entries {
		out[id] = Snapshot{}
	}
	tags, err := cat.tagBook(ctx, Filter{})
	if err != nil {
		return nil, err
	}
	for _, lane := range cat.DeviceLanes() {
		links := slices.DeleteFunc(slices.Clone(cat.History.Lanes[lane]), func(l history.Link) bool { _, ok := out[l.CID]; return !ok })
		if len(cat.Profile.Identities) > 0 {
			cat.FetchBodies(ctx, links)
		}
		kept := 0
		for _, l := range links {
			if err := cat.ProveTime(ctx, &l); err != nil && endsList(ctx, err) {
				return nil, err
			}
			snap, err := cat.openAfter(ctx, l, kept, nil)
			if err != nil {
				return nil, err
			}
			tags.apply(&snap)
			out[l.CID], kept = snap, kept+snap.bulk()
		}
	}
	return out, nil
}
