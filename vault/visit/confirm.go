package visit

import (
	"context"
	"fmt"

	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
)

// Confirm opens a guardian's envelope in the vault's newest charter, and tells all
// members that the share in it is right. It returns the share, and how many members keep
// the confirmation.
func (v *Visit) Confirm(ctx context.Context, key guardian.Key) (guardian.Share, int, error) {
	share, signed, err := key.Confirm(v.council.InForce, v.council.Now())
	if err != nil {
		return guardian.Share{}, 0, err
	}
	kept, err := v.council.Tell(ctx, func(ctx context.Context, m poll.Seat) error {
		return m.Confirm(ctx, v.council.InForce.ID(), signed)
	})
	if err != nil {
		return share, kept, fmt.Errorf("confirm share: %w", err)
	}
	return share, kept, nil
}

// Confirmations says of each guardian whether he has confirmed his share, in the
// charter's order; none if the charter gives nobody a share.
func (v *Visit) Confirmations(ctx context.Context) ([]requests.Confirmed, error) {
	return requests.Confirmations(ctx, v.council, v.chain.Since(v.chain.ID()))
}
