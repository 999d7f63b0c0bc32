package catalog

import (
	"cmp"
	"context"
	"fmt"

	"holdfast/snapshot/restorer"
)

// Superseded adds to o.Leave the paths of one of Snapshots that newer ones in its folder supply. Writing them would
// roll back what an earlier run has restored. With an error there may be more. Nothing is read unless
// sources overlap, and of newer ones with the same scope the last that had its disks stands for all.
func (h AllHosts) Superseded(ctx context.Context, snap Snapshot, o restorer.Options, read func(Snapshot) (Data, error)) (conflicts map[string]error, first error) {
	conflicts = map[string]error{}
	i, own := h.index(snap), snap.Info.Scope()
	compared := map[string]int{} // by scope
	for k := len(h.newest) - 1; k > i; k-- {
		if h.folders[k] != h.folders[i] {
			continue
		}
		newer := h.newest[k]
		paths := own.Common(newer.Info.Scope())
		missing, _ := newer.Info.Missing()
		if scope := fmt.Sprint(paths, newer.Info.Omitted, missing, newer.ListID()); len(paths) > 0 && compared[scope] < maxAlike {
			rest := false
			first = cmp.Or(first, withData(snap, read, func(then restorer.Opened) error {
				return withData(newer, read, func(now restorer.Opened) (err error) {
					rest, err = restorer.Superseded(ctx, then, now, o, conflicts)
					return err
				})
			}))
			if compared[scope]++; !rest || first != nil {
				compared[scope] = maxAlike
			}
		}
	}
	return conflicts, first
}
