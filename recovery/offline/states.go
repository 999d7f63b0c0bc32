package offline

import (
	"context"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// heldUntil returns the end of each entry's longest hold.
func (v *Vault) heldUntil() map[ident.CID]time.Time {
	held := map[ident.CID]time.Time{}
	for _, e := range v.entries {
		for _, target := range e.Hold.Targets {
			if until := ledger.Time(e.Hold.Until); e.certified && until.After(held[target]) {
				held[target] = until
			}
		}
	}
	return held
}

// HeldStates returns the states of the buckets that have or once had a hold, and are not deleted.
func (v *Vault) HeldStates(ctx context.Context) ([]tablestore.State, error) {
	return tablestore.HeldStates(ctx, (&Table{v: v}).commits(v.bucketCommits()), time.Time{})
}
