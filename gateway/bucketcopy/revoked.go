package bucketcopy

import (
	"context"
	"fmt"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/gateway/revocations"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
)

// laterRevocations returns what the newest state takes away from keys, for a copy of the holds alone.
func laterRevocations(ctx context.Context, s *vault.Session, st poll.Standing) (b accesskeys.Book) {
	view, err := bucketview.OpenWith(ctx, s.Replica, st, revocations.OpenNewest)
	if err == nil {
		defer view.Close()
		b, err = revocations.Read(ctx, view)
	}
	if err != nil { // that may be why an earlier state is copied
		s.Replica.Options.Warn(fmt.Sprintf("keys that were removed or revoked since that time may work in the new vault, so repeat those commands; "+
			"the newest state cannot be read: %v", err))
	}
	return b.WithoutLifts()
}

// copyRevocations comes before all objects, so that no state of the copy has those without them.
//
// SPEC: A copy of the buckets adds the source's records to the destination's, whichever buckets and time it copies.
func copyRevocations(ctx context.Context, from *Source, to revocations.Store, now time.Time) error {
	b, err := revocations.Read(ctx, from)
	if err != nil {
		return fmt.Errorf("read the removed and revoked keys: %w", err)
	}
	if from.later != nil {
		b = b.With(from.later(ctx))
	}
	return revocations.Write(ctx, to, b, now)
}
