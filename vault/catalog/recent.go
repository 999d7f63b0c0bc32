package catalog

import (
	"context"

	"holdfast/internal/ident"
)

// Recent lists at most so many snapshots whose ID begins with prefix, oldest first, and opens no others.
// It takes the newest entries of each device in turn, so a busy device does not displace the rest.
func (cat *Catalog) Recent(ctx context.Context, prefix string, most int) ([]Snapshot, error) {
	f, chosen, lanes := Filter{prefix: prefix}, map[ident.CID]bool{}, cat.DeviceLanes()
	for back, more := 1, true; more; back++ {
		more = false
		for _, lane := range lanes {
			links := cat.History.Lanes[lane]
			if back > len(links) || len(chosen) == most {
				continue
			}
			more = true
			if l := links[len(links)-back]; l.IsSnapshot() && !cat.hides(f, l.CID) {
				chosen[l.CID] = true
			}
		}
	}
	return cat.Snapshots(ctx, Filter{only: chosen})
}
