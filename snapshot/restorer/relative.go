package restorer

import (
	"context"

	"holdfast/seal"
	"holdfast/snapshot"
)

// ways returns the scope that tells which folders are only on the way. In a backup of "." in /var/shop, the
// tree's /var is the shop's own folder, and gets its metadata like any other.
func (r *restoring) ways(ctx context.Context, root seal.ChunkID) snapshot.Scope {
	if of := r.options.of; of != nil && of.MayBeRelative() {
		if found, outside, err := r.scope.Layout(ctx, r.src, root); outside && err == nil {
			return snapshot.NewScope(found, nil)
		}
	}
	return r.scope
}
