package catalog

import (
	"cmp"
	"context"
	"fmt"

	"holdfast/vault/snapshot"
)

// Superseded returns the paths of one of Snapshots that newer ones in its folder supply. Writing them would
// roll back what an earlier run has restored. With an error there may be more. Nothing is read unless
// sources overlap, and of newer ones with the same scope the last stands for all.
func (h AllHosts) Superseded(ctx context.Context, snap Snapshot, read func(Snapshot) (Data, error)) (out map[string]bool, first error) {
	i, own := h.index(snap), snap.Info.Scope()
	out, compared := map[string]bool{}, map[string]bool{}
	for k := len(h.newest) - 1; k > i; k-- {
		if h.folders[k] != h.folders[i] {
			continue
		}
		newer := h.newest[k]
		paths := own.Common(newer.Info.Scope())
		missing, _ := newer.Info.Missing()
		if scope := fmt.Sprint(paths, newer.Info.Omitted, missing, newer.ListID()); len(paths) > 0 && !compared[scope] {
			compared[scope] = true
			first = cmp.Or(first, withData(snap, read, func(then snapshot.Opened) error {
				return withData(newer, read, func(now snapshot.Opened) error { return snapshot.Superseded(ctx, then, now, out) })
			}))
		}
	}
	return out, first
}
